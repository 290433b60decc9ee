package orders

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

// CausalContext is the state that the DC had when it sent actions. Their agents must not read an older one.
type CausalContext struct {
	CIBVersion string `json:"cib_version,omitempty"`
	// Attributes have changed since the previous message.
	Attributes []attrs.Entry `json:"attributes,omitempty"`
}

// Request is the body of PathOrders.
type Request struct {
	api.Orders
	Context CausalContext `json:"context,omitzero" older:"omit"`
}
