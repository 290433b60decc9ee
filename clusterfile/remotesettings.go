package clusterfile

import "slices"

// ListRemoteSettings names the notations for bundles, remote nodes and guest nodes that the file uses.
func (f *File) ListRemoteSettings() (names []string) {
	for _, key := range []string{"bundle", "remote_node"} {
		if f.Rest.Has(key) {
			names = append(names, key)
		}
	}
	if slices.ContainsFunc(f.Rest.Tables("resource"), func(s *Section) bool { return s.Has("guest") }) {
		names = append(names, "resource.guest")
	}
	return names
}
