package worker

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// subject is an operation of which a clone instance is notified.
type subject struct{ rsc, operation string }

// openNotifications are the pre-notifications that no post-notification has followed. The DC may change in between.
type openNotifications map[subject]api.Order

func (n openNotifications) trackOrder(o api.Order) {
	about := subject{o.Rsc, o.Meta["notify_operation"]}
	switch o.Meta["notify_type"] {
	case "pre":
		n[about] = o
	case "post":
		delete(n, about)
	}
}

// dropResource forgets the notifications of an instance that has stopped.
func (n openNotifications) dropResource(rsc string) {
	maps.DeleteFunc(n, func(s subject, _ api.Order) bool { return s.rsc == rsc })
}

func (n openNotifications) listOrders() []api.Order {
	return slices.SortedFunc(maps.Values(n), func(a, b api.Order) int { return strings.Compare(a.Key, b.Key) })
}
