package postgres

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// longestName is how many bytes a name may have in PostgreSQL.
const longestName = 63

// shortenName replaces the end of a name that is too long for PostgreSQL by a hash of the node's name.
func shortenName(name, node string) string {
	if len(name) <= longestName {
		return name
	}
	hash := fmt.Sprintf("_%x", sha256.Sum256([]byte(node)))[:13]
	return name[:longestName-len(hash)] + hash
}

// slot is the replication slot of a node.
func slot(node string) string {
	node = strings.ToLower(node)
	return shortenName("holdfast_"+strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, node), node)
}

// standbyName is the application_name of a node's replica.
func standbyName(node string) string { return shortenName(node, node) }

// findStandbyNode reverses standbyName. It returns the name itself if that belongs to none of the nodes.
func findStandbyNode(name string, nodes []string) string {
	if i := slices.IndexFunc(nodes, func(node string) bool { return standbyName(node) == name }); i >= 0 {
		return nodes[i]
	}
	return name
}

// expandStandbyNames gives receivers the full names of their nodes. It queries the cluster only if it has to.
func (x peers) expandStandbyNames(ctx context.Context, list []receiver) error {
	if !slices.ContainsFunc(list, func(r receiver) bool { return len(r.node) == longestName }) {
		return nil
	}
	c, recordErr := x.configured(ctx)
	online, _, err := x.stack.members(ctx)
	nodes := slices.Concat(c.record.Members, online)
	for i := range list {
		list[i].node = findStandbyNode(list[i].node, nodes)
	}
	return errors.Join(recordErr, err)
}
