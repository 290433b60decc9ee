package fenced

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// serveVerify inspects devices now, those in force or those of a configuration that is about to be written.
func (d *Daemon) serveVerify(w http.ResponseWriter, r *http.Request) {
	var req api.FenceVerify
	if err := ipc.Read(r, &req); err != nil {
		ipc.Fail(w, err)
		return
	}
	verdict, err := d.verify(r.Context(), req)
	d.reply(w, err, verdict)
}

func (d *Daemon) verify(ctx context.Context, req api.FenceVerify) (api.FenceVerdict, error) {
	limited, cancel := context.WithTimeout(ctx, cmp.Or(time.Duration(req.Timeout)*time.Millisecond, probeLimit))
	defer cancel()
	caps := d.learnAgents(limited, req)
	var book *mapping.Book
	var rounds []func()
	err := d.calls.Do(ctx, func(time.Time) {
		if book = d.state.mappings.book; req.Config != nil {
			book = book.Clone()
			book.Configure(d.mappingConfig(*req.Config, func(dev api.FenceDevice) *device.Capabilities {
				return cmp.Or(d.state.exec.Capabilities(dev), caps[dev.ID])
			}))
		}
		for _, id := range req.Devices {
			if dev := book.Device(id); dev != nil && dev.Usable && dev.Inspectable() && !dev.SkipVerify {
				in := inspection{Daemon: d, book: book, device: dev, caps: caps[id], thorough: true}
				for _, nodes := range splitTargets(dev, book.Targets(dev), req.Node) {
					rounds = append(rounds, func() { in.run(limited, nodes) })
				}
			}
		}
	})
	if err != nil {
		return api.FenceVerdict{}, err
	}
	var all sync.WaitGroup
	for _, round := range rounds {
		all.Go(round)
	}
	all.Wait()
	return query(ctx, d, func() api.FenceVerdict {
		after := book.Judge(d.state.fencer.History(""))
		var v api.FenceVerdict
		if req.Config != nil {
			v.Harm = mapping.Harm(d.state.mappings.verdicts, after, req.Devices)
		}
		v.Mappings = slices.DeleteFunc(mappingsOf(after), func(m api.FenceMapping) bool {
			return !slices.Contains(req.Devices, m.Device) || req.Node != "" && !strings.EqualFold(m.Node, req.Node)
		})
		return v
	})
}

// splitTargets groups the wanted targets into rounds that run side by side. Each sbd test message has to wait for its
// watcher, whereas other devices answer one request at a time.
func splitTargets(dev *mapping.Device, nodes []string, only string) [][]string {
	nodes = slices.DeleteFunc(nodes, func(n string) bool { return only != "" && !strings.EqualFold(n, only) })
	if dev.Kind == fencekind.SBD {
		return slices.Collect(slices.Chunk(nodes, 1))
	}
	return [][]string{nodes}
}

// learnAgents reads the metadata for the devices of a proposed configuration, by device. An agent that fails is absent.
func (d *Daemon) learnAgents(ctx context.Context, req api.FenceVerify) map[string]*device.Capabilities {
	caps := map[string]*device.Capabilities{}
	if req.Config == nil {
		return caps
	}
	for _, dev := range req.Config.Devices {
		drv, err := d.drivers.For(d.choose(dev).Driver, dev.Agent)
		if err == nil && slices.Contains(req.Devices, dev.ID) {
			caps[dev.ID], _ = drv.Learn(ctx, dev.Agent)
		}
	}
	return caps
}
