package protocol

import (
	"encoding/json"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Failure is how hcs --json and the JSON API report an error.
type Failure struct {
	Error *ipc.Error `json:"error"`
}

// ParseError returns the error in the last line of the standard error of hcs --json, or nil.
func ParseError(stderr string) *ipc.Error {
	stderr = strings.TrimSpace(stderr)
	var f Failure
	if json.Unmarshal([]byte(stderr[strings.LastIndexByte(stderr, '\n')+1:]), &f) != nil {
		return nil
	}
	return f.Error
}
