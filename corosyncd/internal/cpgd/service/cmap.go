package service

import (
	"maps"
	"slices"
	"strings"
)

var cmapRoutes = map[uint32]route{
	0: keyRoute(296, (*Session).setKey),
	1: keyRoute(280, (*Session).deleteKey),
	2: keyRoute(288, (*Session).getKey),
	3: keyRoute(284, (*Session).adjustKey),
	4: keyRoute(280, (*Session).startKeyIteration),
	5: keyRoute(24, (*Session).nextKey),
	6: keyRoute(24, (*Session).endKeyIteration),
	7: keyRoute(296, (*Session).addTrack),
	8: keyRoute(24, (*Session).deleteTrack),
	9: keyRoute(20, (*Session).selectMap),
}

func keyRoute(size int, handle func(*Session, message) message) route {
	return route{size: size, blocks: true, handle: func(s *Session, request message) message {
		s.cmap.mu.Lock()
		defer s.cmap.mu.Unlock()
		return handle(s, request)
	}}
}

const (
	minKey, maxKey = 3, 255

	eventKeyChange = 9

	keyDeleted, keyModified, keyAdded, keyIsPrefix = 1, 2, 4, 8
)

// keyState is the state of a cmap connection.
type keyState struct {
	statistics bool
	iterations handles[[]keyValue]
	tracks     handles[track]
	known      keyMap // what the tracks were last compared with
}

type keyValue struct {
	key string
	value
}

type track struct {
	key   string
	kinds uint32
	tag   uint64
}

// key reads the name with which requests begin. One that is too long stays too long.
func (m message) key() string { return string(m[24 : 24+min(m.u16(16), maxKey+1)]) }

func (m message) putKey(at int, key string) message {
	return m.putCount(at, copy(m[at+8:at+8+maxKey], key))
}

func (s *Session) setKey(request message) message {
	key, length := request.key(), request.u64(280)
	switch {
	case len(key) < minKey || len(key) > maxKey:
		return newReply(0, errNameTooLong)
	case length > uint64(len(request)-296) || request[288] == 0:
		return newReply(0, errInvalidParam)
	}
	return newReply(0, s.storeKey(s.ctx, key, value{request[288], string(request[296 : 296+length])}))
}

func (s *Session) deleteKey(request message) message {
	return newReply(1, s.storeKey(s.ctx, request.key(), value{}))
}

func (s *Session) lookUpKey(key string) (value, result) {
	keys, r := s.fetchKeys(s.ctx, s.keys.statistics)
	if _, found := keys[key]; r == ok && !found {
		r = errNotExist
	}
	return keys[key], r
}

func (s *Session) getKey(request message) message {
	const responseID, header = 2, 40
	v, r := s.lookUpKey(request.key())
	room := request.u64(280)
	if r == ok && room > 0 && room < uint64(len(v.bytes)) {
		r = errInvalidParam
	}
	if r != ok {
		return newMessage(responseID, header).withResult(r)
	}
	response := newMessage(responseID, header+int(min(room, uint64(len(v.bytes))))).putCount(24, len(v.bytes))
	response[32] = v.kind
	copy(response[header:], v.bytes)
	return response
}

func (s *Session) adjustKey(request message) message {
	v, r := s.lookUpKey(request.key())
	switch {
	case r != ok:
	case !v.isInteger():
		r = errInvalidParam
	default:
		r = s.storeKey(s.ctx, request.key(), newNumber(v.kind, v.bits()+uint64(int32(request.u32(280)))))
	}
	return newReply(3, r)
}

func (s *Session) startKeyIteration(request message) message {
	keys, r := s.fetchKeys(s.ctx, s.keys.statistics)
	if r != ok {
		return newMessage(4, 32).withResult(r)
	}
	var snapshot []keyValue
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if strings.HasPrefix(key, request.key()) {
			snapshot = append(snapshot, keyValue{key, keys[key]})
		}
	}
	return s.keys.iterations.add(4, snapshot)
}

func (s *Session) nextKey(request message) message {
	item, r := nextItem(&s.keys.iterations, request.u64(16))
	response := newMessage(5, 304).withResult(r).putKey(24, item.key).putCount(288, len(item.bytes))
	response[296] = item.kind
	return response
}

func (s *Session) endKeyIteration(request message) message {
	return newReply(6, s.keys.iterations.remove(request.u64(16)))
}

func (s *Session) addTrack(request message) message {
	t := track{request.key(), request.u32(280), request.u64(288)}
	keys, r := s.fetchKeys(s.ctx, s.keys.statistics)
	if t.kinds >= 2*keyIsPrefix {
		r = errInvalidParam
	}
	if r != ok {
		return newMessage(7, 32).withResult(r)
	}
	s.notifyKeyChanges(keys) // earlier changes are not for the new track
	if s.cmap.trackers == nil {
		s.cmap.trackers = map[*Session]bool{}
	}
	s.cmap.trackers[s] = true
	return s.keys.tracks.add(7, t)
}

func (s *Session) deleteTrack(request message) message {
	tracks, handle := &s.keys.tracks, request.u64(16)
	response := newMessage(8, 32).put64(24, tracks.open[handle].tag)
	if response.withResult(tracks.remove(handle)); len(tracks.open) == 0 {
		delete(s.cmap.trackers, s)
	}
	return response
}

func (s *Session) selectMap(request message) message {
	switch {
	case len(s.keys.iterations.open)+len(s.keys.tracks.open) > 0:
		return newReply(10, errBusy)
	case request.u32(16) > 1:
		return newReply(10, errNotExist)
	}
	s.keys.statistics = request.u32(16) == 1
	return newReply(10, ok)
}

func (s *Session) notifyKeyChanges(now keyMap) {
	before := s.keys.known
	s.keys.known = now
	all := maps.Clone(now)
	maps.Copy(all, before)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if before[key] != now[key] {
			s.notifyKeyChange(key, before[key], now[key])
		}
	}
}

func (s *Session) notifyKeyChange(key string, before, now value) {
	const header = 336
	kind := uint32(keyModified)
	if before.kind == 0 {
		kind = keyAdded
	} else if now.kind == 0 {
		kind = keyDeleted
	}
	for _, t := range s.keys.tracks.open {
		matches := t.key == key || t.key == "" || t.kinds&keyIsPrefix != 0 && strings.HasPrefix(key, t.key)
		if !matches || t.kinds&kind == 0 {
			continue
		}
		event := newMessage(eventKeyChange, header+len(now.bytes)+len(before.bytes)).put64(24, t.tag).putKey(32, key)
		event.put32(296, kind).putCount(320, len(now.bytes)).putCount(328, len(before.bytes))
		event[304], event[312] = now.kind, before.kind
		copy(event[header:], now.bytes+before.bytes)
		s.conn.Notify(event, nil)
	}
}
