package service

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/api"
)

// keyStore has the part of cmap that is not corosyncd's.
type keyStore struct {
	// mu serializes the cmap requests, so that an adjustment is atomic and tracks see changes in order.
	mu       sync.Mutex
	trackers map[*Session]bool
	// granted has the keys uidgid.uid.N and uidgid.gid.N that clients have set, as values of type value.
	granted sync.Map
}

type keyMap map[string]value

var grantKey = regexp.MustCompile(`^uidgid\.[ug]id\.\d{1,10}$`)

var enabled = parseValue(api.CmapEntry{Type: "u8", Value: "1"})

// Admits applies Corosync's rule: root, the group root, and the users and primary groups with a uidgid key.
func (s *Server) Admits(uid, gid uint32) bool {
	for kind, id := range map[string]uint32{"uid": uid, "gid": gid} {
		name := fmt.Sprintf("%s.%d", kind, id)
		granted, _ := s.cmap.granted.Load("uidgid." + name)
		if id == 0 || granted == enabled || slices.Contains(s.cfg.AccessKeys(), "uidgid.config."+name) {
			return true
		}
	}
	return false
}

// fetchKeys returns the configuration map or the statistics map.
func (s *Server) fetchKeys(ctx context.Context, statistics bool) (keyMap, result) {
	path := api.PathCmap
	if statistics {
		path += "?prefix=stats."
	}
	var entries []api.CmapEntry
	if r := s.call(ctx, http.MethodGet, path, nil, &entries); r != ok {
		return nil, r
	}
	keys := keyMap{}
	for _, e := range renumberNodes(entries) {
		keys[e.Key] = parseValue(e)
	}
	if !statistics {
		for _, key := range s.cfg.AccessKeys() {
			keys[key] = enabled
		}
		for key, v := range s.cmap.granted.Range {
			keys[key.(string)] = v.(value)
		}
	}
	return keys, ok
}

// renumberNodes closes the gaps in nodelist.node.N. corosyncd derives N from the node id, but dlm_controld stops
// reading at the first missing N.
func renumberNodes(entries []api.CmapEntry) []api.CmapEntry {
	const prefix = "nodelist.node."
	split := func(key string) (position int, field string, found bool) {
		rest, found := strings.CutPrefix(key, prefix)
		number, field, _ := strings.Cut(rest, ".")
		position, err := strconv.Atoi(number)
		return position, field, found && err == nil
	}
	used := map[int]bool{}
	for _, e := range entries {
		if position, _, found := split(e.Key); found {
			used[position] = true
		}
	}
	positions := slices.Sorted(maps.Keys(used))
	for i, e := range entries {
		if position, field, found := split(e.Key); found {
			entries[i].Key = fmt.Sprintf("%s%d.%s", prefix, slices.Index(positions, position), field)
		} else if position, err := strconv.Atoi(e.Value); err == nil && e.Key == "nodelist.local_node_pos" {
			entries[i].Value = strconv.Itoa(slices.Index(positions, position))
		}
	}
	return entries
}

// storeKey sets a key, or deletes it if v is zero. The caller holds cmap.mu.
func (s *Server) storeKey(ctx context.Context, key string, v value) result {
	defer s.pollTracks(ctx)
	entry, valid := formatValue(key, v)
	switch isDelete := v == (value{}); {
	case isDelete && grantKey.MatchString(key):
		if _, found := s.cmap.granted.LoadAndDelete(key); !found {
			return errNotExist
		}
		return ok
	case isDelete:
		return s.call(ctx, http.MethodDelete, api.PathCmap+"?key="+url.QueryEscape(key), nil, nil)
	case !valid:
		return errInvalidParam
	case grantKey.MatchString(key):
		s.cmap.granted.Store(key, v)
		return ok
	}
	return s.call(ctx, http.MethodPut, api.PathCmap, entry, nil)
}

// PollTracks notifies the clients that track keys of what has changed in corosyncd.
func (s *Server) PollTracks(ctx context.Context) {
	s.cmap.mu.Lock()
	defer s.cmap.mu.Unlock()
	s.pollTracks(ctx)
}

func (s *Server) pollTracks(ctx context.Context) {
	fetched := map[bool]keyMap{}
	for c := range s.cmap.trackers {
		statistics := c.keys.statistics
		if fetched[statistics] == nil {
			keys, r := s.fetchKeys(ctx, statistics)
			if r != ok {
				return // the next poll catches up
			}
			fetched[statistics] = keys
		}
		c.notifyKeyChanges(fetched[statistics])
	}
}

func (k *keyStore) forget(s *Session) {
	if s.service == Cmap {
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.trackers, s)
	}
}
