package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

const (
	// gaussConfigLock is locked with fcntl by gs_guc, by ALTER SYSTEM, and by a standby that installs its primary's
	// postgresql.conf. They create it with gaussConfigLockSize bytes.
	gaussConfigLock     = gaussConfig + ".lock"
	gaussConfigLockSize = 1024
	gaussLockTimeout    = 20 * time.Second
)

// editConfig changes postgresql.conf under the server's lock, so that neither side undoes a change of the other.
func (x openGauss) editConfig(ctx context.Context, change func(text string) string) error {
	who, err := x.dir().account()
	if err != nil {
		return err
	}
	lock, err := os.OpenFile(x.file(gaussConfigLock), os.O_RDWR|os.O_CREATE|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close() // which unlocks it
	if info, err := lock.Stat(); err == nil && info.Size() == 0 {
		if err := errors.Join(lock.Chown(int(who.Uid), int(who.Gid)), lock.Truncate(gaussConfigLockSize)); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, gaussLockTimeout)
	defer cancel()
	for {
		err := unix.FcntlFlock(lock.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
		if err == nil {
			return x.dir().rewrite(gaussConfig, change)
		}
		if !errors.Is(err, unix.EAGAIN) || pause(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("cannot lock %s, which another process may hold: %w", lock.Name(), err)
		}
	}
}

// gaussSetting matches a line of postgresql.conf: the name, and a quoted or a bare value.
var gaussSetting = regexp.MustCompile(`^\s*([\w.]+)\s*=?\s*(?:'((?:[^']|'')*)'|([^\s#]*))`)

// readGaussConfig adds the settings of a file, and of those that it includes.
func readGaussConfig(path string, depth int, settings map[string]string) {
	raw, _ := os.ReadFile(path) // the server reports a file that is missing
	for line := range strings.Lines(string(raw)) {
		m := gaussSetting.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		name, value := strings.ToLower(m[1]), m[2]+m[3]
		if name != "include" && name != "include_if_exists" {
			settings[name] = value
		} else if depth < 10 {
			if !filepath.IsAbs(value) {
				value = filepath.Join(filepath.Dir(path), value)
			}
			readGaussConfig(value, depth+1, settings)
		}
	}
}

func (x openGauss) readConfig() map[string]string {
	settings := map[string]string{}
	readGaussConfig(x.file(gaussConfig), 0, settings)
	return settings
}

// findUnsupported names the setting of a deployment in which something else than the agent chooses the primary, or in
// which standbys do not stream. It returns "" for plain streaming replication.
func findUnsupported(settings map[string]string) string {
	isOn := func(v string) bool {
		return !slices.Contains([]string{"", "off", "of", "false", "f", "no", "n", "0"}, v)
	}
	isStandby := func(v string) bool { return v == "cluster_standby" }
	for _, mode := range []struct {
		setting, name string
		matches       func(string) bool
	}{
		{"enable_dcf", "DCF", isOn},
		{"ss_enable_dms", "shared storage", isOn},
		{"ss_enable_dss", "shared storage", isOn},
		{"xlog_file_path", "shared storage", func(v string) bool { return v != "" }},
		{"cluster_run_mode", "a standby cluster", isStandby},
		{"stream_cluster_run_mode", "a standby cluster", isStandby},
	} {
		if value := settings[mode.setting]; mode.matches(strings.ToLower(value)) {
			return fmt.Sprintf("%s (%s = %s)", mode.name, mode.setting, value)
		}
	}
	return ""
}

// channelEnd returns host:port of the "local" or "remote" end of a replconninfo, and whether that has iscascade=true.
func channelEnd(replconninfo, end string) (address string, cascade bool) {
	options := map[string]string{}
	for word := range strings.FieldsSeq(replconninfo) {
		name, value, _ := strings.Cut(word, "=")
		options[strings.ToLower(name)] = value
	}
	return options[end+"host"] + ":" + options[end+"port"], strings.EqualFold(options["iscascade"], "true")
}

// cascadesAttribute is where a primary publishes the addresses that its replconninfo marks as cascade standbys.
func (x openGauss) cascadesAttribute() string { return arbitration.Property(x.rsc) + ".cascades" }

func (x openGauss) publishCascades(ctx context.Context) error {
	var addresses []string
	for name, value := range x.readConfig() {
		if address, cascade := channelEnd(value, "remote"); cascade && strings.HasPrefix(name, "replconninfo") {
			addresses = append(addresses, address)
		}
	}
	slices.Sort(addresses)
	return x.stack.publish(ctx, x.node, x.cascadesAttribute(), strings.Join(addresses, " "), true)
}

// refuseUnsupported fails for a server that the agent would damage. It is called before anything is changed.
func (x openGauss) refuseUnsupported(ctx context.Context) error {
	settings := x.readConfig()
	if mode := findUnsupported(settings); mode != "" {
		return ocf.Errorf(ocf.ErrInstalled,
			"cannot manage openGauss with %s in %s: only streaming replication is supported", mode, x.file(gaussConfig))
	}
	own, _ := channelEnd(settings["replconninfo1"], "local")
	published, _ := x.stack.attributes(ctx, x.cascadesAttribute()) // without a primary there is none
	listsThisServer := func(a attribute) bool { return slices.Contains(strings.Fields(a.value), own) }
	if x.mode() == gaussModeCascade || slices.ContainsFunc(published, listsThisServer) {
		return x.refuseRole(gaussCascade)
	}
	return nil
}

func (x openGauss) refuseRole(role string) error {
	return ocf.Errorf(ocf.ErrInstalled, "cannot manage a %s, which would become a plain standby: "+
		"ban %s from %s, or make the server a plain standby first", strings.ToLower(role), x.rsc, x.node)
}
