package postgres

import (
	"context"
	"encoding/binary"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// gaussStack is a cluster in which only the cascade standbys of a primary are published.
type gaussStack struct {
	stack
	cascades string
}

func (s gaussStack) attributes(context.Context, string) ([]attribute, error) {
	return []attribute{{node: "n9", value: s.cascades}}, nil
}

func TestGauss_RefusesOtherDeploymentsUntouched(t *testing.T) {
	const channel = "replconninfo1 = 'localhost=10.0.0.3 localport=15401 remotehost=10.0.0.1 remoteport=15401'\n"
	for _, test := range []struct {
		config, cascades string
		mode             gaussMode
		want             string
	}{
		{config: "enable_dcf=on # Paxos\n", want: "DCF (enable_dcf = on)"},
		{config: "SS_ENABLE_DMS 'true'\n", want: "shared storage"},
		{config: "xlog_file_path = '/dev/sdb'\n", want: "shared storage"},
		{config: "include 'more.conf'\n", want: "a standby cluster"},
		{config: channel, mode: gaussModeCascade, want: "cascade standby"},
		{config: channel, cascades: "10.0.0.2:15401 10.0.0.3:15401", want: "cascade standby"},
	} {
		more := map[string]string{"more.conf": "stream_cluster_run_mode = 'cluster_standby'\n"}
		code, said, data := gauss(t, test.config, more, func(ctx context.Context, x *instance) error {
			x.stack = gaussStack{cascades: test.cascades}
			state := binary.NativeEndian.AppendUint32(nil, uint32(test.mode))
			if err := os.WriteFile(x.file(gaussState), state, 0o600); err != nil {
				return err
			}
			if err := x.engine.repair(ctx, "n2", ""); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%q: a build: %v", test.config, err)
			}
			return x.engine.start(ctx)
		})
		after, _ := os.ReadFile(data + "/" + gaussConfig)
		if code != int(ocf.ErrInstalled) || !strings.Contains(said, test.want) || string(after) != test.config {
			t.Errorf("%q: %d %s, and the file is %q", test.config, code, said, after)
		}
	}
	plain := map[string]string{"enable_dcf": "off", "xlog_file_path": "", "cluster_run_mode": "cluster_primary"}
	if mode := findUnsupported(plain); mode != "" {
		t.Errorf("the defaults are refused as %s", mode)
	}
}

func TestGauss_LeavesALockedConfigurationAlone(t *testing.T) {
	code, said, data := gauss(t, "port = 1\n", nil, func(ctx context.Context, x *instance) error {
		lock, err := os.Create(x.file(gaussConfigLock))
		if err != nil {
			return err
		}
		defer lock.Close()
		if err := unix.FcntlFlock(lock.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK, Len: 1024}); err != nil {
			return err
		}
		ctx, cancel := context.WithCancel(ctx)
		cancel()
		return openGauss{x}.preset(ctx, map[string]string{"port": "2"})
	})
	after, _ := os.ReadFile(data + "/" + gaussConfig)
	if code == 0 || !strings.Contains(said, "cannot lock") || string(after) != "port = 1\n" {
		t.Errorf("%d %s, and the file is %q", code, said, after)
	}
}

func TestGauss_SlotNameIsLowerCaseAndNotInTheFile(t *testing.T) {
	programs := map[string]string{gaussServer: `echo "$*"; exit 1`, "gsql": "exit 1"}
	_, said, data := gauss(t, "application_name = 'dn_6002'\n", programs, func(ctx context.Context, x *instance) error {
		x.node, x.stack = "DB-2.example", gaussStack{}
		err := x.engine.start(ctx)
		defer os.Remove(openGauss{x}.formerSlotsFile())
		if former := (openGauss{x}).formerSlots(); !slices.Equal(former, []string{"dn_6002"}) {
			t.Errorf("the former slots are %q", former)
		}
		return err
	})
	after, _ := os.ReadFile(data + "/" + gaussConfig)
	if !strings.Contains(said, "-c primary_slotname=holdfast_db_2_example") ||
		strings.Contains(string(after), "slotname") {
		t.Errorf("%s, and the file is %q", said, after)
	}
}

func TestGauss_AbandonedSlots(t *testing.T) {
	former := map[string][]string{"n1": {"dn_6001"}, "n2": {"dn_6002"}, "n3": {"dn_6003"}}
	slots := map[string]bool{"dn_6001": false, "dn_6002": false, "dn_6003": false, "n2": false, "holdfast_n2": false,
		"holdfast_copy": false, "holdfast_removed": false, "holdfast_busy": true, "backup": false}
	for primary, want := range map[bool]string{
		true:  "dn_6001 dn_6002 holdfast_copy holdfast_removed n2",
		false: "dn_6001 dn_6002 dn_6003 holdfast_copy holdfast_n2 holdfast_removed n2",
	} {
		if got := strings.Join(abandonedSlots(slots, former, "n1", primary), " "); got != want {
			t.Errorf("primary %v: %s", primary, got)
		}
	}
}
