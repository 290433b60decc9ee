package option

import "github.com/holdfast-ha/holdfast/internal/clusteropt"

// Cluster are the cluster properties of Pacemaker 2.1.5 to 3.0.2, with their defaults.
var Cluster = listClusterOptions()

func listClusterOptions() Table {
	table := make(Table, len(clusteropt.All))
	for i, o := range clusteropt.All {
		table[i] = Option{Name: o.Name, Kind: Kind(o.Kind), Default: o.Default, Values: o.Values, Min: o.Min,
			Words: o.Words, Help: o.Help, Advanced: o.Advanced, Own: o.Own}
		if o.Ignored != "" {
			table[i].Help += " It has no effect in Holdfast: " + o.Ignored + "."
		}
	}
	return table
}
