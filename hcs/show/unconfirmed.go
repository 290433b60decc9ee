package show

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Unconfirmed says until when a change waits for its confirmation, and how to give it.
func Unconfirmed(u *api.Unconfirmed, now time.Time) string {
	until := time.UnixMilli(u.Until)
	if !until.After(now) {
		return "The last change was not confirmed; the cluster is rolling it back."
	}
	return fmt.Sprintf("The last change will be rolled back at %s (in %s) unless it is confirmed: hcs apply "+
		"--confirm keeps it, hcs apply --revert rolls it back now.",
		until.In(now.Location()).Format(time.TimeOnly), until.Sub(now).Round(time.Second))
}
