package export

import (
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/holdfast-ha/holdfast/clusterfile"
)

// tree is a decoded TOML table.
type tree = map[string]any

// SetThrottle changes one key of [throttle] in the text of a cluster file, or of a node's own settings if node is not
// "". The key may be a path such as factors.high. The value is TOML or a bare string, and "" removes the key. The rest
// of the text stays as it is. The caller has to parse the result.
func SetThrottle(text, node, key, value string) (string, error) {
	var file struct {
		Throttle tree
		Node     []struct {
			Name     string
			Throttle tree
		}
	}
	if _, err := toml.Decode(text, &file); err != nil {
		return "", fmt.Errorf("cannot read the cluster file: %w", err)
	}
	section, table, path := "throttle", file.Throttle, strings.Split(key, ".")
	if slices.Contains(path, "") {
		return "", fmt.Errorf("invalid key %q: use a form such as mode or factors.high", key)
	}
	if node != "" {
		section = ""
		for i, n := range file.Node {
			if n.Name == node {
				section, table = fmt.Sprintf("node[%d].throttle", i), n.Throttle
			}
		}
		if section == "" {
			return "", fmt.Errorf("the cluster file has no node %s", node)
		}
		if !slices.ContainsFunc(clusterfile.Blocks(text), func(b clusterfile.Block) bool { return b.Path == section }) {
			section = strings.TrimSuffix(section, ".throttle") // the settings are an inline table of [[node]]
			table, path = tree{"throttle": table}, slices.Insert(path, 0, "throttle")
		}
	}
	set := clusterfile.Setting{Key: Key(path[0])}
	if v, ok := setPath(table, path, value)[path[0]]; ok {
		set.Value = literal(v)
	}
	// The key is written as an inline table, which replaces a section such as [throttle.factors].
	return clusterfile.Set(clusterfile.Replace(text, section+"."+path[0], ""), section, []clusterfile.Setting{set}), nil
}

// setPath sets or removes a value below a table, and removes the tables that this leaves empty.
func setPath(table tree, path []string, value string) tree {
	if table == nil {
		table = tree{}
	}
	below, _ := table[path[0]].(tree)
	delete(table, path[0])
	switch {
	case len(path) > 1:
		if below = setPath(below, path[1:], value); len(below) > 0 {
			table[path[0]] = below
		}
	case value != "":
		var parsed tree
		if _, err := toml.Decode("v = "+value, &parsed); err != nil || len(parsed) != 1 {
			parsed = tree{"v": value}
		}
		table[path[0]] = parsed["v"]
	}
	return table
}
