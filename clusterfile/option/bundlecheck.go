package option

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// BundleProblem is an invalid option of a bundle, or an invalid combination of options.
type BundleProblem struct {
	// Element is the container, network or mapping that has the problem.
	Element *cibxml.Element
	// Option is "" if the problem is about the whole element.
	Option  string
	Message string
}

// BundleContainer returns the element with the container options of a bundle. Its name is the runtime.
func BundleContainer(bundle *cibxml.Element) *cibxml.Element {
	return cmp.Or(bundle.Child("podman"), bundle.Child("docker"), bundle.Child("rkt"))
}

// IsReachable reports whether the cluster can connect to the containers of a bundle, which a resource in it needs.
func IsReachable(bundle *cibxml.Element) bool {
	network := bundle.Child("network")
	return network.Get("control-port") != "" || network.Get("ip-range-start") != ""
}

// CheckBundle finds what the types of a bundle's options do not rule out: missing options, options that exclude each
// other, and values out of range.
func CheckBundle(bundle *cibxml.Element) []BundleProblem {
	var c bundleChecker
	container, network := BundleContainer(bundle), bundle.Child("network")
	c.require(container, "image")
	c.exclude(container, "promoted-max", "masters")
	if start := network.Get("ip-range-start"); start != "" {
		if a, err := netip.ParseAddr(start); err != nil || !a.Is4() {
			c.report(network, "ip-range-start", "is %q, must be an IPv4 address", start)
		}
	}
	c.checkRange(network, "host-netmask", 32)
	c.checkRange(network, "control-port", MaxPort)
	for m := range network.Tags("port-mapping") {
		c.requireOneOf(m, "port", "range")
		if m.Get("port") == "" {
			c.exclude(m, "range", "internal-port")
		}
		c.checkRange(m, "port", MaxPort)
		c.checkRange(m, "internal-port", MaxPort)
		if text := m.Get("range"); text != "" && !isPortRange(text) {
			c.report(m, "range", "is %q, must be a range of ports such as 8000-8010", text)
		}
	}
	for m := range bundle.Child("storage").Tags("storage-mapping") {
		c.requireOneOf(m, "source-dir", "source-dir-root")
		c.require(m, "target-dir")
	}
	return c.problems
}

// MaxPort is the highest TCP port.
const MaxPort = 65535

type bundleChecker struct{ problems []BundleProblem }

func (c *bundleChecker) report(e *cibxml.Element, name, format string, args ...any) {
	c.problems = append(c.problems, BundleProblem{e, name, fmt.Sprintf(format, args...)})
}

func (c *bundleChecker) require(e *cibxml.Element, name string) {
	if e.Get(name) == "" {
		c.report(e, name, "is missing")
	}
}

func (c *bundleChecker) exclude(e *cibxml.Element, first, second string) {
	if e.Get(first) != "" && e.Get(second) != "" {
		c.report(e, second, "cannot be combined with %s", first)
	}
}

func (c *bundleChecker) requireOneOf(e *cibxml.Element, first, second string) {
	if e.Get(first) == "" && e.Get(second) == "" {
		c.report(e, "", "needs %s or %s", first, second)
	}
	c.exclude(e, first, second)
}

func (c *bundleChecker) checkRange(e *cibxml.Element, name string, highest int) {
	if n, err := strconv.Atoi(e.Get(name)); err == nil && n > highest {
		c.report(e, name, "is %d, must be at most %d", n, highest)
	}
}

func isPortRange(text string) bool {
	from, to, _ := strings.Cut(text, "-")
	low, errLow := strconv.ParseUint(from, 10, 16)
	high, errHigh := strconv.ParseUint(to, 10, 16)
	return errLow == nil && errHigh == nil && low > 0 && low <= high
}
