package databases

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/haproxy"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// ours is a database of `hcs database create`.
type ours struct {
	cluster *holdfast.Cluster
	// proxied is set if clients connect through HAProxy on a fourth machine, and there is no floating address.
	proxied bool
}

func (o *ours) settings() string {
	if o.proxied {
		return "token = 1000, HAProxy as in docs/load-balancers.md"
	}
	return "token = 1000"
}

func (o *ours) missing() string {
	if o.proxied {
		return haproxy.Missing()
	}
	return ""
}

func (o *ours) lab() *lab.Cluster {
	if o.cluster == nil {
		return nil
	}
	return o.cluster.Cluster
}

func (o *ours) hosts() []string {
	if o.proxied {
		return []string{fmt.Sprintf("%s:%d", o.cluster.Bare()[0].Addr(0), haproxy.WritePort)}
	}
	return []string{o.cluster.Net.Float(0).String()}
}

func (o *ours) up(ctx context.Context, log *slog.Logger) (err error) {
	options := holdfast.Options{Options: lab.Options{Nodes: nodeCount, Log: log}}
	if o.proxied {
		options.Bare, options.Sections = 1, "[health_check]\nlisten = \"node\"\n"
	}
	if o.cluster, err = holdfast.New(options); err != nil {
		return err
	}
	// A machine is not back before others have taken over.
	o.cluster.Power.Behave("", power.Behaviour{KeepOff: true})
	if err := o.cluster.PowerOnAll(ctx); err != nil {
		return err
	}
	if _, err := o.cluster.WaitIdle(ctx); err != nil {
		return err
	}
	first := o.cluster.Nodes()[0]
	if err := postgres.Init(ctx, first, ""); err != nil {
		return err
	}
	device := api.CIBRequest{Op: "modify", Section: "resources", Input: "<resources>" + power.XML(o.cluster.Names()...) + "</resources>", AllowCreate: true}
	if _, err := holdfast.CIB(ctx, first, device); err != nil {
		return err
	}
	create := []string{"hcs", "database", "create", "shop", "pgdata=" + postgres.Data}
	if !o.proxied {
		create = append(create, "--ip", o.hosts()[0]+"/24")
	}
	if _, err := first.Exec(ctx, create...); err != nil || !o.proxied {
		return err
	}
	return haproxy.Start(ctx, o.cluster.Bare()[0], o.cluster.Nodes())
}

// whole asks the cluster, since what it knows decides who may be promoted.
func (o *ours) whole(ctx context.Context, primary *lab.Node) error {
	out, err := primary.Exec(ctx, "hcs", "database", "status")
	if err == nil && strings.Count(out, " yes ") != nodeCount {
		err = fmt.Errorf("not every server is synchronous:\n%s", out)
	}
	return err
}

func (*ours) switchover(ctx context.Context, from *lab.Node) error {
	_, err := from.Exec(ctx, "hcs", "database", "switchover", "shop")
	return err
}
