package service

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

var cfgRoutes = map[uint32]route{
	0: refuse(0), // Corosync 2's ring status
	2: {size: 282, handle: (*Session).killNode},
	3: refuse(9),                                                                    // shutdown: hcs cluster stop
	4: {handle: func(*Session, message) message { return newReply(13, errAccess) }}, // nobody has asked
	5: {size: 20, handle: (*Session).getNodeAddresses},
	6: localNode(12),
	7: {handle: (*Session).reload, blocks: true},
	8: acknowledge(15), // there are no log files to reopen
	9: {size: 28, handle: (*Session).getNodeStatus, blocks: true},
	// Tracking subscribes to shutdown requests, which never come.
	10: acknowledge(2),
	11: acknowledge(3),
}

const (
	// maxAddresses is the room that dlm_controld has. The library does not check the count.
	maxAddresses           = 4
	familyIPv4, familyIPv6 = 2, 10

	maxLinks       = 8
	linkStatusSize = 520
)

func (s *Session) killNode(request message) message {
	id := api.NodeID(request.u32(16))
	if !s.view.Has(id) {
		return newReply(8, errNotExist)
	}
	reason, _, _ := strings.Cut(string(request[26:26+min(request.u16(24), 256)]), "\x00")
	s.cfg.Expel(id, fmt.Sprintf("a libcfg client on node %d has killed it: %q", s.self(), reason))
	return newReply(8, ok)
}

// getNodeAddresses returns the addresses of the first link's family, because the response has only one family.
func (s *Session) getNodeAddresses(request message) message {
	const responseID = 11
	node := findNode(s.view, cmp.Or(api.NodeID(request.u32(16)), s.self()))
	if node == nil {
		return newMessage(responseID, 32).withResult(errNotExist)
	}
	var addrs []netip.Addr
	for _, text := range node.Addrs {
		addr, err := netip.ParseAddr(text)
		if err == nil && len(addrs) < maxAddresses && (len(addrs) == 0 || addrs[0].Is4() == addr.Is4()) {
			addrs = append(addrs, addr)
		}
	}
	response := newMessage(responseID, 32+16*len(addrs)).put32(24, familyIPv6).putCount(28, len(addrs))
	for i, addr := range addrs {
		if addr.Is4() {
			response.put32(24, familyIPv4)
		}
		copy(response[32+16*i:], addr.AsSlice())
	}
	return response
}

func (s *Session) reload(message) message {
	return newReply(14, s.call(s.ctx, http.MethodPost, api.PathReload+"?all=1", nil, nil))
}

func (s *Session) getNodeStatus(request message) message {
	const responseID, version = 16, 1
	id, view := api.NodeID(request.u32(16)), s.currentView()
	var links []api.LinkStatus
	r := s.call(s.ctx, http.MethodGet, api.PathLinks, nil, &links)
	if findNode(view, id) == nil || request.u32(24) != version {
		r = errFailed
	}
	if r != ok {
		return newMessage(responseID, 32).withResult(r).put32(24, version)
	}
	response := newMessage(responseID, 40+maxLinks*linkStatusSize).put32(24, version).putNode(28, id)
	for _, l := range links {
		if l.Node == id && l.Link >= 0 && l.Link < maxLinks {
			response.putFlag(32, l.Connected)
			link := response[40+l.Link*linkStatusSize:].putFlag(0, l.Enabled).putFlag(1, l.Connected).putCount(4, l.MTU)
			copy(link[8:263], l.Local)
			copy(link[264:519], l.Remote)
		}
	}
	return response
}
