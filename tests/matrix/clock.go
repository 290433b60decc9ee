package matrix

import (
	"bytes"
	"debug/elf"
	"debug/gosym"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// wallEpoch is the number of seconds from 1885 to 1970, which time.Now adds to the kernel's wall clock.
const wallEpoch = 2682288000

// mountShiftedDaemons is the part of a node's boot that keeps its clock wrong.
const mountShiftedDaemons = `for f in /var/shifted.*; do [ ! -e $f ] || mount --bind $f $(which ${f#*.}); done`

// shiftClock sets the wall clock of a node's daemons to the real time plus an offset. All nodes share the machine's
// clock, time namespaces do not cover it, and Go ignores LD_PRELOAD. So the constant in time.Now is changed, in the
// daemons' memory and in a copy of their programs.
func (r *rig) shiftClock(n *lab.Node, offset time.Duration) {
	for _, d := range []daemon{corosyncd, fenced, crmd} {
		pid := r.signalProcess(n, string(d), 0)
		if err := patchEpoch(pid, offset, n.AtRest("/var/shifted."+string(d))); err != nil {
			r.must(fmt.Errorf("cannot shift the clock of %s on %s: %w", d, n.Name, err))
		}
	}
	r.tryRun(n, mountShiftedDaemons)
	r.logf("shifted the clock of %s by %v", n.Name, offset)
}

// setClocksBack corrects clocks that were hours ahead, so stored and replicated timestamps are in the future.
func setClocksBack(r *rig) {
	for _, n := range r.nodes {
		r.shiftClock(n, -time.Duration(n.ID)*time.Hour)
	}
}

// resetClock sets a clock to 1970, as a dead RTC battery does. No time server corrects it.
func resetClock(r *rig, n *lab.Node) { r.shiftClock(n, time.Until(time.Unix(60, 0))) }

// patchEpoch changes a running daemon, and saves its changed program.
func patchEpoch(pid int, offset time.Duration, saveAs string) error {
	code, err := os.ReadFile(fmt.Sprintf("/proc/%d/exe", pid))
	if err != nil {
		return err
	}
	program, err := elf.NewFile(bytes.NewReader(code))
	if err != nil {
		return err
	}
	address, err := locateEpoch(program)
	if err != nil {
		return err
	}
	text := program.Section(".text")
	constant := code[uint64(address)-text.Addr+text.Offset:][:4]
	binary.LittleEndian.PutUint32(constant, uint32(wallEpoch+offset/time.Second))
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = memory.WriteAt(constant, address)
	return errors.Join(err, memory.Close(), os.WriteFile(saveAs, code, 0o755))
}

// locateEpoch returns the address of wallEpoch in the code of time.Now.
func locateEpoch(program *elf.File) (int64, error) {
	text, lines := program.Section(".text"), program.Section(".gopclntab")
	if program.Machine != elf.EM_X86_64 || program.Type != elf.ET_EXEC || text == nil || lines == nil {
		return 0, errors.New("only static Go programs for amd64 are supported")
	}
	raw, err := lines.Data()
	if err != nil {
		return 0, err
	}
	table, err := gosym.NewTable(nil, gosym.NewLineTable(raw, text.Addr))
	if err != nil {
		return 0, err
	}
	now := table.LookupFunc("time.Now")
	if now == nil {
		return 0, errors.New("the program lacks time.Now")
	}
	code := make([]byte, now.End-now.Entry)
	if _, err := text.ReadAt(code, int64(now.Entry-text.Addr)); err != nil {
		return 0, err
	}
	constant := binary.LittleEndian.AppendUint32(nil, wallEpoch)
	if bytes.Count(code, constant) != 1 {
		return 0, errors.New("this version of Go compiles time.Now differently: update locateEpoch")
	}
	return int64(now.Entry) + int64(bytes.Index(code, constant)), nil
}
