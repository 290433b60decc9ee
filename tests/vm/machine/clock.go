package machine

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

//go:embed testdata/slowclock.c
var slowClockSource string

// epoch is when the slow clocks of all machines agree with the host's.
var epoch = time.Now()

func (o Options) slowdown() int {
	if kvmUsable() {
		return 1
	}
	return max(1, o.Slowdown)
}

// slowClock slows the timers and the RTC of a qemu that is about to start. The time stamp counter is the host's, so
// frequency overstates its speed instead.
func slowClock(qemu *exec.Cmd, factor int, dir string) error {
	if factor == 1 {
		return nil
	}
	library := filepath.Join(dir, "slowclock.so")
	compile := exec.Command("gcc", "-O2", "-shared", "-fPIC", fmt.Sprintf("-DSLOWDOWN=%d", factor), "-o", library,
		"-x", "c", "-")
	compile.Stdin = strings.NewReader(slowClockSource)
	if out, err := compile.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot compile the slow clock: %w: %s", err, out)
	}
	now := epoch.Add(time.Since(epoch) / time.Duration(factor))
	qemu.Env = append(os.Environ(), "LD_PRELOAD="+library)
	qemu.Args = append(qemu.Args, "-rtc", "clock=vm,base="+now.UTC().Format("2006-01-02T15:04:05"))
	return nil
}
