// Package remoteaddr reads the address of a remote node from the parameters of its connection resource.
package remoteaddr

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

// Of returns host:port. param returns a parameter, "" if it is not set.
func Of(node string, param func(name string) string) string {
	host := strings.Trim(cmp.Or(param("addr"), param("server"), node), "[]")
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + cmp.Or(param("port"), strconv.Itoa(api.RemotePort))
}
