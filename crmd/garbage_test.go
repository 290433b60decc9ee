package crmd

import (
	"context"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/orders"
)

// garbage fills values with what a broken node might send: words that mean something in the wrong places, parts that are missing, absurd numbers.
type garbage struct{ *rand.Rand }

var (
	words = []string{"", "", "n1", "n3", "n9", "d1", "d1:0", "start", "monitor", "migrate_to", "ocf", "stonith", "INFINITY", "../x", "\x00", "<", "1:2:0:x", "-1:1:0:", "<x/>", "<lrm_resource/>",
		`<lrm_resource id="d1"><lrm_rsc_op/></lrm_resource>`, `<lrm_resource id="d2" class="ocf"><lrm_rsc_op id="x" operation="start" rc-code="x" call-id="-1"/></lrm_resource>`}
	numbers = []int64{0, 0, 1, 1, 7, -1, 1 << 31, 1<<63 - 1, -1 << 63}
)

func (g garbage) fill(v reflect.Value) {
	switch kind := v.Kind(); {
	case !v.CanSet():
	case kind == reflect.String:
		v.SetString(words[g.IntN(len(words))])
	case kind == reflect.Bool:
		v.SetBool(g.IntN(2) == 0)
	case v.CanInt():
		v.SetInt(numbers[g.IntN(len(numbers))])
	case v.CanUint():
		v.SetUint(uint64(numbers[g.IntN(len(numbers))]))
	case kind == reflect.Pointer && g.IntN(3) > 0:
		v.Set(reflect.New(v.Type().Elem()))
		g.fill(v.Elem())
	case kind == reflect.Struct:
		for i := range v.NumField() {
			g.fill(v.Field(i))
		}
	case kind == reflect.Slice:
		n := g.IntN(3)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			g.fill(v.Index(i))
		}
	case kind == reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		g.fill(key)
		g.fill(value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	}
}

func made[T any](g garbage) (v T) {
	g.fill(reflect.ValueOf(&v).Elem())
	return v
}

// A node with a valid certificate sends nonsense to the others. None of them ends, and when that node is lost they fence it and go on.
func TestPeers_GarbageOfAMemberEndsNoDaemon(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.up()
	c.configure(t, c.node("n1"))
	c.until("d1 runs on n3", func() bool { return c.journalText() == "start d1 n3" })
	broken, g := c.node("n3"), garbage{rand.New(rand.NewPCG(1, 1))}
	taken := 0
	for i := range 200 {
		reports := made[api.Updates](g)
		reports.Node, reports.Session, reports.Lost = broken.name, broken.d.session, false
		for j := range reports.Updates {
			reports.Updates[j].Seq = uint64(1000 + 3*i + j)
		}
		told := made[api.Orders](g)
		told.DC = broken.name
		for path, body := range map[string]any{
			pathUpdates: reports, orders.PathOrders: told, orders.PathAttrs: made[[]attrs.Entry](g), pathPropose: made[[]byte](g),
			pathCertificate: made[[]string](g), "/peer/v1/incidents": made[archive.Parcel](g), "/peer/v1/incidents/missing": made[map[string]int](g),
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			if err := broken.d.peers.Client(c.nodes[i%2].name).Call(ctx, "POST", path, body, nil); err == nil && path == pathUpdates {
				taken++
			}
			cancel()
		}
	}
	if taken == 0 {
		t.Error("no report has got as far as the DC's controller")
	}
	broken.kill()
	c.views("n1", "n2")
	// What n3 has said of d1 may have had it started there once more.
	defer func() { t.Log("the agent's journal:", c.journalText()) }()
	c.until("d1 runs on another node", func() bool { return strings.HasSuffix(c.journalText(), "start d1 n2") })
	var fenced []string
	for _, n := range c.nodes[:2] {
		n.mu.Lock()
		fenced = append(fenced, n.fenced...)
		n.mu.Unlock()
	}
	if !slices.Equal(slices.Compact(fenced), []string{"n3"}) {
		t.Errorf("fenced: %v, want n3 alone", fenced)
	}
}
