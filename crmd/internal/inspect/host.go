package inspect

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/unitname"
)

// checkHost looks at files and interfaces. It runs no agent.
func (i *Inspector) checkHost(ctx context.Context, r Request) func(*api.NodeFacts) {
	var missing, autostart, strays []api.Prerequisite
	addrs, err := net.InterfaceAddrs()
	for _, need := range r.Needs {
		if need.Kind == api.NeedsNoAddress {
			if name := findInterface(addrs, need.Name); name != "" {
				need.Detail = "the interface " + name + " has the address " + need.Name
				strays = append(strays, need.Prerequisite)
			}
			continue
		}
		if need.Detail = i.checkNeed(ctx, need); need.Detail == "" {
			continue
		}
		if need.Kind == api.NeedsNoUnit || need.Kind == api.NeedsNoScript {
			autostart = append(autostart, need.Prerequisite)
		} else {
			missing = append(missing, need.Prerequisite)
		}
	}
	var unbound []string
	if self := r.File.Node(i.Node); self != nil && err == nil {
		unbound = findUnbound(addrs, self.Links)
	}
	disabled := i.isStackDisabled()
	return func(f *api.NodeFacts) {
		f.Missing, f.Autostart, f.UnboundAddresses, f.StackDisabled = slices.Clone(missing), autostart, unbound,
			disabled
		f.Strays = slices.Clone(strays)
	}
}

// checkNeed returns what is wrong, "" for nothing.
func (i *Inspector) checkNeed(ctx context.Context, need readiness.Need) string {
	switch need.Kind {
	case api.NeedsAgent:
		return i.FindAgent(ctx, need)
	case api.NeedsProgram, api.NeedsAlert:
		return checkExecutable(i.Root + need.Name)
	case api.NeedsRuntime:
		if i.findRuntime(need.Name) == "" {
			return need.Name + " is not installed"
		}
	case api.NeedsDevice:
		if _, err := os.Stat(i.Root + need.Name); errors.Is(err, fs.ErrNotExist) {
			return "the device " + need.Name + " does not exist"
		}
	case api.NeedsInterface:
		if _, err := netlink.LinkByName(need.Name); errors.As(err, new(netlink.LinkNotFoundError)) {
			return "there is no interface " + need.Name
		}
	case api.NeedsNetwork:
		if !mayBeOnLink(need.Name) {
			return "no interface is in a network that contains " + need.Name
		}
	case api.NeedsCarrier:
		if name := findLinkWithoutCarrier(need.Name); name != "" {
			return "the interface " + name + " has no carrier"
		}
	case api.NeedsUser:
		if isUnknownUser(ctx, need.Name) {
			return "there is no user " + need.Name
		}
	case api.NeedsDirectory:
		if _, err := os.Stat(i.Root + need.Name); errors.Is(err, fs.ErrNotExist) {
			return "the directory " + need.Name + " does not exist"
		}
	case api.NeedsSecret:
		if _, err := cibsecret.Read(i.SecretsDir, need.Owner, need.Name); err != nil {
			return "cannot read the secret parameter " + need.Name + ": " + err.Error()
		}
	case api.NeedsNoUnit:
		return i.findUnitLink(need.Name)
	case api.NeedsNoScript:
		if links, _ := filepath.Glob(i.Root + "/etc/rc[2-5].d/S[0-9][0-9]" + need.Name); len(links) > 0 {
			return strings.TrimPrefix(links[0], i.Root) + " exists"
		}
	}
	return ""
}

// checkExecutable returns why a file cannot be run, "" if it can.
func checkExecutable(path string) string {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return path + " does not exist"
	case err != nil:
		return err.Error()
	case info.IsDir() || info.Mode()&0o111 == 0:
		return path + " is not executable"
	}
	return ""
}

// findUnitLink looks for the link that systemctl enable makes. It needs no D-Bus, which may hang.
func (i *Inspector) findUnitLink(unit string) string {
	unit = unitname.Complete(unit)
	targets, _ := filepath.Glob(i.Root + "/etc/systemd/system/*.target.*") // the pattern is valid
	for _, dir := range targets {
		if _, err := os.Lstat(filepath.Join(dir, unit)); err == nil {
			return strings.TrimPrefix(filepath.Join(dir, unit), i.Root) + " exists"
		}
	}
	return ""
}

// isStackDisabled reports whether systemd runs this machine and has Holdfast's unit, but would not start it.
func (i *Inspector) isStackDisabled() bool {
	exists := func(path string) bool { _, err := os.Stat(i.Root + path); return err == nil }
	installed := slices.ContainsFunc([]string{"/etc", "/usr/local/lib", "/usr/lib", "/lib"}, func(dir string) bool {
		return exists(dir + "/systemd/system/holdfast.service")
	})
	return installed && exists("/run/systemd/system") && i.findUnitLink("holdfast") == ""
}

func hasAddress(addrs []net.Addr, ip net.IP) bool {
	return slices.ContainsFunc(addrs, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip)
	})
}

func findUnbound(addrs []net.Addr, links []netip.Addr) (unbound []string) {
	for _, link := range links {
		if !hasAddress(addrs, link.AsSlice()) && !link.IsLoopback() {
			unbound = append(unbound, link.String())
		}
	}
	return unbound
}

// findInterface returns the interface that has an address. The loopback interface does not count, because the real
// servers of a load balancer keep the floating address there.
func findInterface(all []net.Addr, address string) string {
	address, _, _ = strings.Cut(address, "/")
	ip := net.ParseIP(address)
	if !hasAddress(all, ip) {
		return ""
	}
	interfaces, _ := net.Interfaces() // unknown is no finding
	for _, x := range interfaces {
		if addrs, _ := x.Addrs(); x.Flags&net.FlagLoopback == 0 && hasAddress(addrs, ip) {
			return x.Name
		}
	}
	return ""
}

// mayBeOnLink reports whether a route without a gateway contains an address. It is true when that is unknown.
func mayBeOnLink(address string) bool {
	ip := net.ParseIP(address)
	routes, err := netlink.RouteList(nil, netlink.FAMILY_ALL)
	return ip == nil || ip.IsLoopback() || err != nil || slices.ContainsFunc(routes, func(r netlink.Route) bool {
		return r.Dst != nil && r.Gw == nil && r.Dst.Contains(ip)
	})
}

// findLinkWithoutCarrier takes an interface, or an address in its network, and returns the interface if it is up but
// has no carrier. One that is down may well have it, and the agent brings it up.
func findLinkWithoutCarrier(nameOrAddress string) (name string) {
	var links []netlink.Link
	if ip := net.ParseIP(nameOrAddress); ip != nil {
		routes, _ := netlink.RouteList(nil, netlink.FAMILY_ALL) // unknown is no finding
		for _, r := range routes {
			if r.Dst == nil || r.Gw != nil || !r.Dst.Contains(ip) {
				continue
			}
			if link, err := netlink.LinkByIndex(r.LinkIndex); err == nil {
				links = append(links, link)
			}
		}
	} else if link, err := netlink.LinkByName(nameOrAddress); err == nil {
		links = append(links, link)
	}
	for _, link := range links {
		if link.Attrs().Flags&(net.FlagUp|net.FlagRunning) != net.FlagUp {
			return ""
		}
		name = link.Attrs().Name
	}
	return name
}

// isUnknownUser asks getent about a user that is not in /etc/passwd, because it may be in a directory service.
func isUnknownUser(ctx context.Context, name string) bool {
	const notFound = 2
	if _, err := user.Lookup(name); err == nil {
		return false
	}
	var exit *exec.ExitError
	err := exec.CommandContext(ctx, "getent", "passwd", "--", name).Run()
	return errors.As(err, &exit) && exit.ExitCode() == notFound
}
