package simulate

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/tests/peers/simfuzz/gen"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// What is shown is the same whether the CIB of afterwards is kept whole, to be saved, or only what can be seen of it.
func TestSimulation_ShowsTheSameWhenItSaves(t *testing.T) {
	t.Parallel()
	show := func(cib string, args ...string) string {
		var out bytes.Buffer
		env := &cli.Env{Name: "crm_simulate", Args: append(args, "-S"), Stdin: bytes.NewBufferString(cib), Stdout: &out, Stderr: &out,
			Getenv: func(string) string { return "" }}
		Run(t.Context(), env)
		return out.String()
	}
	probes := 0
	for seed := range uint64(60) {
		cib := gen.Cluster(gen.NewRand(seed)).String()
		plain, saving := show(cib), show(cib, "-O", filepath.Join(t.TempDir(), "after.xml"))
		probes += strings.Count(plain, "monitor on")
		if d := cmp.Diff(plain, saving); d != "" {
			t.Fatalf("seed %d (-without -O, +with it):\n%s", seed, d)
		}
	}
	if probes < 60 {
		t.Errorf("only %d probes were simulated", probes)
	}
}

func TestInjection_CountsAFailureAsAClusterDoes(t *testing.T) {
	const cib = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config><cluster_property_set id="o">` +
		`<nvpair id="f" name="start-failure-is-fatal" value="FATAL"/></cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes>` +
		`<resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration><status/></cib>`
	for _, c := range []struct{ op, fatal, count string }{
		{"start_0", "true", "INFINITY"}, {"start_0", "false", "value++"}, {"stop_0", "false", "INFINITY"}, {"monitor_10000", "true", "value++"},
	} {
		var out bytes.Buffer
		Run(t.Context(), &cli.Env{Name: "crm_simulate", Args: []string{"-p", "-u", "n1", "-i", "a_" + c.op + "@n1=1"},
			Stdin: strings.NewReader(strings.Replace(cib, "FATAL", c.fatal, 1)), Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
		if want := "fail-count-a#" + c.op + "=" + c.count; !strings.Contains(out.String(), want) {
			t.Errorf("with start-failure-is-fatal=%s there is no %s in\n%s", c.fatal, want, &out)
		}
	}
}
