package corosync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// Holdfast never reads corosync.conf. A reload must not report success to somebody who has edited that file.

// inert are the prefixes of settings that Corosync does not reload either, or that only concern its own log and wire
// format. A corosync.conf that is left from before a migration has them.
var inert = []string{"logging.", "totem.version", "totem.config_version", "totem.cluster_uuid", "totem.crypto_",
	"totem.secauth",
	"totem.transport", "totem.ip_version", "totem.keyfile"}

// unappliedSettings names the settings of this node's corosync.conf that are not in effect.
func unappliedSettings(ctx context.Context, env *cli.Env) ([]string, error) {
	path := env.Dirs.CorosyncConf()
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !corosyncconf.Ours(text) && corosyncconf.Sample(text) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	file, err := corosyncconf.Parse(path, string(text))
	if err != nil {
		return nil, err
	}
	var entries []api.CmapEntry
	if err := call(ctx, env, http.MethodGet, api.PathCmap, nil, &entries); err != nil {
		return nil, err
	}
	running := map[string]string{}
	for _, e := range entries {
		running[e.Key] = e.Value
	}
	return compareSection(file, "", running, corosyncconf.Ours(text)), nil
}

// compareSection compares a section with the running configuration. In a file that Holdfast has written, every other
// setting is somebody's edit.
func compareSection(s *corosyncconf.Section, prefix string, running map[string]string, ours bool) (found []string) {
	for _, k := range s.Keys {
		key := prefix + k.Name
		have, known := running[key]
		if !known {
			have, known = running["runtime.config."+key]
		}
		_, notIP := netip.ParseAddr(k.Value)
		switch {
		case strings.EqualFold(have, k.Value), !known && (k.Value == "0" || k.Name == "quorum_votes" && k.Value == "1"):
		case !ours && slices.ContainsFunc(inert, func(p string) bool { return strings.HasPrefix(key, p) }):
		case known && strings.HasSuffix(k.Name, "_addr") && notIP != nil: // a host name
		case known:
			found = append(found, fmt.Sprintf("line %d: %s is %s, not %s", k.Line, key, have, k.Value))
		default:
			found = append(found, fmt.Sprintf("line %d: %s is not set", k.Line, key))
		}
	}
	for i, sub := range s.Sections {
		at := prefix + sub.Name + "."
		if at == "nodelist.node." {
			at += strconv.Itoa(nodePosition(sub, running, i)) + "."
		}
		found = append(found, compareSection(sub, at, running, ours)...)
	}
	if extra := fmt.Sprintf("nodelist.node.%d.name", len(s.Sections)); prefix == "nodelist." && running[extra] != "" {
		found = append(found, fmt.Sprintf("line %d: the cluster has more nodes than this nodelist", s.Line))
	}
	return found
}

// nodePosition finds a node in the running node list by its name or id.
func nodePosition(node *corosyncconf.Section, running map[string]string, fallback int) int {
	for pos := 0; running[fmt.Sprintf("nodelist.node.%d.nodeid", pos)] != ""; pos++ {
		for _, k := range node.Keys {
			if (k.Name == "name" || k.Name == "nodeid") &&
				running[fmt.Sprintf("nodelist.node.%d.%s", pos, k.Name)] == k.Value {
				return pos
			}
		}
	}
	return fallback
}

// reportUnapplied explains why a reload has not applied corosync.conf. It returns false if there is nothing to explain.
func reportUnapplied(ctx context.Context, env *cli.Env) bool {
	found, err := unappliedSettings(ctx, env)
	if err != nil {
		found = []string{err.Error()}
	}
	if len(found) == 0 {
		return false
	}
	fmt.Fprintln(env.Stderr, "Could not reload configuration. Error CS_ERR_INVALID_PARAM")
	fmt.Fprintf(env.Stderr, "Holdfast does not read %s, so these settings are not in effect:\n  %s\n",
		env.Dirs.CorosyncConf(), strings.Join(found, "\n  "))
	fmt.Fprintf(env.Stderr, "Put them into the cluster file (hcs config export FILE, edit it, hcs apply FILE), "+
		"and delete %s: Holdfast writes it again.\n", env.Dirs.CorosyncConf())
	return true
}
