package watch

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
)

// Override is a key of [throttle] that has no effect, because a cluster property has another value.
type Override struct {
	Key, Property string
	// Value is the property's.
	Value string
}

func (o Override) String() string {
	return fmt.Sprintf("throttle.%s has no effect: the cluster property %s=%s overrides it; to use the key: "+
		"hcs property unset %s", o.Key, o.Property, o.Value, o.Property)
}

// FindOverrides compares [throttle] with the cluster properties. property returns "" for one that is not set.
func FindOverrides(f *clusterfile.File, property func(name string) string) []Override {
	s := f.Rest.Table("throttle")
	var list []Override
	for _, x := range []struct {
		key, property string
		inFile        func() float64
	}{
		{"load_threshold", "load-threshold", func() float64 { return 100 * percentage(s, "load_threshold", 0) }},
		{"node_action_limit", "node-action-limit", func() float64 { return number(s, "node_action_limit", 0) }},
	} {
		value := property(x.property)
		n, err := strconv.ParseFloat(strings.TrimSuffix(value, "%"), 32)
		if err == nil && s.Has(x.key) && float32(n) != float32(x.inFile()) {
			list = append(list, Override{x.key, x.property, value})
		}
	}
	return list
}
