package corosyncconf

import (
	"strings"
	"testing"
)

func TestParse_AcceptsTheDocumentedDepth(t *testing.T) {
	for _, depth := range []int{maxDepth, maxDepth + 1} {
		_, err := Parse("corosync.conf", strings.Repeat("a {\n", depth)+strings.Repeat("}\n", depth))
		if (err != nil) != (depth > maxDepth) {
			t.Errorf("%d nested sections: %v", depth, err)
		}
	}
}
