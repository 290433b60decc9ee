package service

import (
	"encoding/binary"
	"errors"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// result is Corosync's cs_error_t.
type result uint32

const (
	ok              result = 1
	errTryAgain     result = 6
	errInvalidParam result = 7
	errNoMemory     result = 8
	errBadHandle    result = 9
	errBusy         result = 10
	errAccess       result = 11
	errNotExist     result = 12
	errNameTooLong  result = 13
	errExist        result = 14
	errNoSpace      result = 15
	errInterrupt    result = 16
	errNameNotFound result = 17
	errNotSupported result = 19
	errFailed       result = 21
	errNoSections   result = 27
)

// resultOf translates an error of corosyncd's API.
func resultOf(err error) result {
	var failure *ipc.Error
	switch {
	case err == nil:
		return ok
	case !errors.As(err, &failure):
		return errTryAgain
	}
	switch failure.Code {
	case api.CodeNotConnected, api.CodeTimeout:
		return errTryAgain
	case api.CodeInvalidParam:
		return errInvalidParam
	case api.CodePermission:
		return errAccess
	case api.CodeNoSuchObject:
		return errNotExist
	}
	return errFailed
}

const (
	requestHeader  = 16
	responseHeader = 24
)

// message is a C struct of the libraries. Fields are addressed by their offset, and have the machine's byte order.
type message []byte

// newMessage returns a successful response, or an event.
func newMessage(id uint32, size int) message {
	return make(message, size).put32(0, id).putCount(8, size).withResult(ok)
}

// newReply returns a response that has only a result.
func newReply(id uint32, r result) message { return newMessage(id, responseHeader).withResult(r) }

func (m message) withResult(r result) message { return m.put32(16, uint32(r)) }

func (m message) u16(at int) uint16 { return binary.NativeEndian.Uint16(m[at:]) }
func (m message) u32(at int) uint32 { return binary.NativeEndian.Uint32(m[at:]) }
func (m message) u64(at int) uint64 { return binary.NativeEndian.Uint64(m[at:]) }

func (m message) put32(at int, v uint32) message {
	binary.NativeEndian.PutUint32(m[at:], v)
	return m
}

func (m message) put64(at int, v uint64) message {
	binary.NativeEndian.PutUint64(m[at:], v)
	return m
}

func (m message) putCount(at, n int) message { return m.put32(at, uint32(n)) }

func (m message) putNode(at int, id api.NodeID) message { return m.put32(at, uint32(id)) }

func (m message) putFlag(at int, set bool) message {
	if set {
		m[at] = 1
	}
	return m
}

// putNodes writes lists of node ids without gaps between them.
func (m message) putNodes(at int, lists ...[]api.NodeID) message {
	for _, list := range lists {
		for _, id := range list {
			m.putNode(at, id)
			at += 4
		}
	}
	return m
}

// maxHandles bounds the iterations and the tracks of one connection.
const maxHandles = 256

// handles are the objects of a connection that the client refers to by number.
type handles[T any] struct {
	open map[uint64]T
	last uint64
}

// add stores an object, and returns the response that has its handle.
func (h *handles[T]) add(responseID uint32, object T) message {
	response := newMessage(responseID, 32)
	if len(h.open) >= maxHandles {
		return response.withResult(errNoMemory)
	}
	if h.open == nil {
		h.open = map[uint64]T{}
	}
	h.last++
	h.open[h.last] = object
	return response.put64(24, h.last)
}

func (h *handles[T]) remove(handle uint64) result {
	if _, found := h.open[handle]; !found {
		return errBadHandle
	}
	delete(h.open, handle)
	return ok
}

// nextItem advances an iteration.
func nextItem[T any](h *handles[[]T], handle uint64) (item T, r result) {
	rest, found := h.open[handle]
	switch {
	case !found:
		return item, errBadHandle
	case len(rest) == 0:
		return item, errNoSections
	}
	h.open[handle] = rest[1:]
	return rest[0], ok
}
