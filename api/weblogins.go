package api

import "encoding/json"

// PathWebLogins exchanges the logins of the web interface, for root only. On crmd's socket it is POST WebLogins ->
// []WebLoginsReply of the other nodes. On the web interface's socket it is POST WebLogins -> WebLogins.
// With ?neighbours=1, crmd asks only the members that are its neighbours in the ring.
const PathWebLogins = "/v1/web-logins"

// WebLogins are all logins that a node knows. crmd passes them on without reading them.
type WebLogins struct {
	Records json.RawMessage `json:"records,omitempty"`
}

// WebLoginsReply is the answer of one node.
type WebLoginsReply struct {
	Node string `json:"node"`
	WebLogins
	// Away is set for a node that is not a member, and Error for a member whose web interface has not answered.
	Away  bool   `json:"away,omitempty"`
	Error string `json:"error,omitempty"`
}
