package arch

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// maxMethods is the largest type in crmd. One with more has several jobs.
const maxMethods = 60

var receiver = regexp.MustCompile(`(?m)^func \((?:\w+ )?\*?(\w+)`)

func TestTypes_OfCRMDHaveOneJob(t *testing.T) {
	for _, p := range packages(t) {
		if !within(p.rel(), "crmd") {
			continue
		}
		methods := make(map[string]int)
		for _, f := range p.GoFiles {
			source, err := os.ReadFile(filepath.Join(p.Dir, f))
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range receiver.FindAllSubmatch(source, -1) {
				methods[string(m[1])]++
			}
		}
		for name, n := range methods {
			if n > maxMethods {
				t.Errorf("%s.%s has %d methods, the limit is %d", p.rel(), name, n, maxMethods)
			}
		}
	}
}
