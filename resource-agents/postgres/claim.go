package postgres

import (
	"os"
	"strconv"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// claimFile has the generation that this server was to begin as the primary. It is a part of the data, so that an older copy of that does not have it.
func (x dataDir) claimFile() string { return x.file("holdfast.claim") }

// claim notes that this server will begin a generation with what it has now. If it is lost before it writes, it can still show that it lacks nothing.
func (x dataDir) claim(generation int) error {
	who, err := x.account()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(x.claimFile(), []byte(strconv.Itoa(generation)), 0o644); err != nil {
		return err
	}
	return os.Lchown(x.claimFile(), int(who.Uid), int(who.Gid))
}

// claimed is the generation of that note, 0 if there is none.
func (x dataDir) claimed() int {
	raw, _ := os.ReadFile(x.claimFile())
	generation, _ := strconv.Atoi(string(raw))
	return generation
}

// begun ends the claim of a server that takes writes, or follows one that does.
func (x dataDir) begun() {
	if x.claimed() == 0 { // to delete a file waits for a disk that hangs, even if there is none
		return
	}
	if err := os.Remove(x.claimFile()); err != nil && !os.IsNotExist(err) {
		x.call.Logf("%v", err)
	}
}
