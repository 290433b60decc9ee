package session

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// maxPatchChanges is the largest change that is sent as a patch. Each change of a patch is looked up among its
// siblings, so a larger one is cheaper as a whole configuration.
const maxPatchChanges = 256

// makeWriteRequest returns the request that commits an edit, false if there is nothing to write. With partial it is
// always a patch, because the whole configuration would lack what access control hides from the user.
func (s *Session) makeWriteRequest(e *Edited, partial bool) (api.CIBRequest, bool) {
	if partial || s.CIBFile == "" {
		patch := cib.Diff(e.Before, e.After, cib.DiffOptions{NoVersions: true, AttributeOrder: !partial})
		if patch == nil && partial {
			return api.CIBRequest{}, false
		}
		if partial || patch != nil && len(patch.Changes) <= maxPatchChanges && isExactPatch(patch.XML(), e) {
			return api.CIBRequest{Op: string(cib.OpPatch), Input: patch.XML().Compact(), Base: e.Version}, true
		}
	}
	input := e.After.Child("configuration").Compact()
	return api.CIBRequest{Op: string(cib.OpReplace), Section: "configuration", Input: input, Base: e.Version}, true
}

// isExactPatch reports whether a patch reproduces an edit. A path cannot tell siblings without distinct ids apart.
func isExactPatch(patch *cibxml.Element, e *Edited) bool {
	patched, err := cib.ApplyPatch(e.Before, patch, false)
	return err == nil && patched.Equal(e.After)
}
