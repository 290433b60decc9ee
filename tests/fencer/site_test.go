package fencer

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced"
	"github.com/holdfast-ha/holdfast/fenced/driver/scsi"
	"github.com/holdfast-ha/holdfast/sbd/guard"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
	"github.com/holdfast-ha/holdfast/sbd/sbddisk"
	"github.com/holdfast-ha/holdfast/sbd/sbdformat"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
	"github.com/holdfast-ha/holdfast/sbd/watchdog"
	"github.com/holdfast-ha/holdfast/tests/blockdev"
	"github.com/holdfast-ha/holdfast/tests/bmc"
	"github.com/holdfast-ha/holdfast/tests/fencetest"
	"github.com/holdfast-ha/holdfast/tests/scsitarget"
)

// site is three nodes with real fenced daemons and sbd watchers, and the hardware around them. n3 is the node to fence.
type site struct {
	*fencetest.Cluster
	t        *testing.T
	config   api.FenceConfig
	machines map[string]*bmc.Machine // the nodes, and "spare"
	reset    atomic.Bool             // the watcher of n3 has obeyed a message
	luns     sync.Map                // *scsitarget.Unit by node and path
}

var siteNodes = []string{"n1", "n2", "n3"}

// newSite starts the daemons. With smbios the nodes know their UUIDs and serial numbers.
func newSite(t *testing.T, smbios bool) *site {
	t.Helper()
	s := &site{t: t, machines: map[string]*bmc.Machine{}, config: api.FenceConfig{Enabled: true, Timeout: 20000}}
	for i, name := range []string{"n1", "n2", "n3", "spare"} {
		m := bmc.NewMachine(bmc.Faults{}, nil)
		m.UUID, m.Serial = [16]byte{0x4c, 0x4c, 0x45, 0x44, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, byte(i)}, "SN-"+name
		s.machines[name] = m
	}
	start := func(n *fencetest.Node) (fencetest.Daemon, error) {
		if m := s.machines[n.Name]; smbios {
			s.write(filepath.Join(n.Dirs.Etc, "product_uuid"), hex.EncodeToString(m.UUID[:])+"\n")
			s.write(filepath.Join(n.Dirs.Etc, "product_serial"), m.Serial+"\n")
		}
		disks := scsi.Config{Stores: []string{filepath.Join(n.Dirs.Etc, "scsi")},
			Paths: func(path string) ([]string, error) { return []string{path}, nil },
			Open: func(path string) (scsi.Transport, error) {
				if u, ok := s.luns.Load(n.Name + path); ok {
					return u.(*scsitarget.Unit).Connect(n.Name), nil
				}
				return nil, errors.New("open " + path + ": no such file or directory")
			}}
		return fenced.New(fenced.Config{Dirs: n.Dirs, Log: n.Log(), AgentDirs: []string{n.Dir}, Listen: "127.0.0.1:0",
			Resolve: n.Resolve, DMIDir: n.Dirs.Etc, SCSI: disks, SBD: sbdHost(n)})
	}
	s.Cluster = fencetest.New(t, fencetest.Options{Token: time.Minute, Make: start}, siteNodes...)
	return s
}

func sbdHost(n *fencetest.Node) sbdhost.Host {
	return sbdhost.Host{Files: []string{filepath.Join(n.Dirs.Etc, "sbd")},
		PidFile: filepath.Join(n.Dirs.Etc, "sbd.pid")}
}

func (s *site) write(path, text string) {
	s.t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

// device adds a device to the configuration, which is not in force until apply. Parameters are NAME=VALUE.
func (s *site) device(id, agent string, params ...string) *api.FenceDevice {
	d := api.FenceDevice{ID: id, Agent: agent, Params: map[string]string{}}
	for _, p := range params {
		name, value, _ := strings.Cut(p, "=")
		d.Params[name] = value
	}
	s.config.Devices = append(s.config.Devices, d)
	return &s.config.Devices[len(s.config.Devices)-1]
}

func (s *site) apply() {
	for _, n := range s.Nodes {
		n.Must(http.MethodPut, api.PathFenceConfig, s.config, nil)
	}
}

func login(port int) []string {
	return []string{"ip=127.0.0.1", "ipport=" + strconv.Itoa(port), "username=" + bmc.User, "password=" + bmc.Password}
}

// ipmi starts the BMC of a machine, and returns the parameters that reach it together with more.
func (s *site) ipmi(machine string, more ...string) []string {
	return append(login(bmc.NewIPMI(s.t, s.machines[machine]).Addr.Port), more...)
}

// redfish is ipmi for Redfish. Blades are further machines behind the same BMC, which have the id blade-NAME.
func (s *site) redfish(machine string, blades []string, more ...string) []string {
	card := bmc.NewRedfish(s.t, s.machines[machine])
	for _, name := range blades {
		card.Add("blade-"+name, s.machines[name])
	}
	return append(login(card.Addr().Port), append(more, "ssl_insecure=1")...)
}

// outlets returns the parameters of an external agent that switches files, together with more.
func (s *site) outlets(more ...string) []string { return append(more, "dir="+s.Dir, "dev=pdu") }

// lun presents a new SCSI disk to some nodes.
func (s *site) lun(path string, id byte, nodes ...string) *scsitarget.Unit {
	u := scsitarget.New()
	if id != 0 {
		u.ID = []byte{0x60, 0, 0, 0, 0, 0, 0, id}
	}
	for _, n := range nodes {
		s.luns.Store(n+path, u)
	}
	return u
}

// unfence registers the nodes' keys, as far as that works.
func (s *site) unfence() {
	for _, name := range siteNodes {
		s.Nodes[name].Must(http.MethodPost, api.PathFence, api.FenceRequest{Target: name, Action: "on"}, nil)
	}
}

// sbdDisk makes a disk with short timeouts and the given slots.
func (s *site) sbdDisk(slots ...string) *blockdev.Loop {
	loop := blockdev.New(s.t, 1<<20, 0)
	s.format(loop.Path, 3*time.Second, slots...)
	return loop
}

func (s *site) format(path string, msgwait time.Duration, slots ...string) {
	s.t.Helper()
	d, err := sbddisk.Open(path, sbddisk.Options{Timeout: time.Minute})
	if err != nil {
		s.t.Fatal(err)
	}
	defer d.Close()
	// The watchdog's timeout is long, so that a stalled test process resets no node.
	timeouts := sbdformat.Timeouts{Watchdog: time.Hour, Loop: time.Second, Msgwait: msgwait}
	err = d.Create(s.t.Context(), d.NewHeader(timeouts))
	for _, name := range slots {
		if err == nil {
			_, err = d.Allocate(s.t.Context(), name, nil)
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// copyOf returns another disk with the same content, as a snapshot is.
func (s *site) copyOf(original *blockdev.Loop) *blockdev.Loop {
	content, err := os.ReadFile(original.File)
	if err != nil {
		s.t.Fatal(err)
	}
	file := filepath.Join(s.t.TempDir(), "copy")
	s.write(file, string(content))
	return blockdev.Over(s.t, file, 0)
}

type idleWatchdog struct{}

func (idleWatchdog) Pet() error                     { return nil }
func (idleWatchdog) Disarm() error                  { return nil }
func (idleWatchdog) SetTimeout(time.Duration) error { return nil }

// watch runs the watcher of n3 under a slot name, and waits until it is armed.
func (s *site) watch(slot string, disks ...*blockdev.Loop) {
	s.t.Helper()
	pidFile := sbdHost(s.Nodes["n3"]).PidFile
	s.write(pidFile, fmt.Sprintln(os.Getpid()))
	var armed atomic.Bool
	c := guard.Config{Node: slot, WatchdogDevice: "/dev/watchdog", StartTimeout: time.Minute,
		Arm: func(string, watchdog.Settings) (guard.Dog, error) { return idleWatchdog{}, nil },
		End: func(sbdconf.Kind) { s.reset.Store(true) },
		Publish: func(w api.SBDWatcher) {
			if w.PID = os.Getpid(); sbdhost.PublishWatcher(pidFile, w) == nil && w.Watchdog != "" {
				armed.Store(true)
			}
		}}
	for _, d := range disks {
		c.Devices = append(c.Devices, d.Path)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- guard.Run(ctx, c) }()
	s.t.Cleanup(func() { cancel(); <-done })
	s.Eventually("the watcher is armed", armed.Load)
}

// mapping returns what a node knows about a device and n3, and the problem that raises the device's alarm.
func (s *site) mapping(on, device string) (m api.FenceMapping, alarm string) {
	var h api.FenceHealth
	s.Nodes[on].Must(http.MethodGet, api.PathFenceHealth, nil, &h)
	for _, x := range h.Mappings {
		if x.Device == device && x.Node == "n3" {
			m = x
		}
	}
	for _, w := range h.Paths {
		if w.Device == device {
			alarm = w.Problem
		}
	}
	return m, alarm
}

// await waits until both survivors, each by its own background checks, have a device in the given state for n3.
func (s *site) await(device string, state api.MappingState, detail string) {
	s.t.Helper()
	for _, on := range []string{"n1", "n2"} {
		var m api.FenceMapping
		defer func() { s.t.Logf("%s: %+v", on, m) }()
		s.Eventually(fmt.Sprintf("%s calls %s %s: %s", on, device, state, detail), func() bool {
			var alarm string
			m, alarm = s.mapping(on, device)
			return m.State == state && strings.Contains(m.Detail, detail) && (alarm != "" || state != api.MappingWrong)
		})
	}
}

// loseAndFence partitions n3, which keeps running, and has it fenced.
func (s *site) loseAndFence() (r api.FenceResult) {
	s.SetView("n1", "n2")
	s.Nodes["n1"].Must(http.MethodPost, api.PathFence, api.FenceRequest{Target: "n3", Action: "off"}, &r)
	return r
}
