package crmd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// othersPause is the pause before corosync.conf is looked at again: somebody may have removed it.
const othersPause = time.Minute

// tellOthers writes corosync.conf, unless there is one of a cluster that somebody else has written. The log says once why that fails.
func (c *clusterFile) tellOthers() {
	why := ""
	if err := c.writeCorosyncConf(); err != nil {
		why = err.Error()
		if why != c.untold {
			c.log.Warn("cannot write corosync.conf, from which programs such as pcs read the node list", "err", err)
		}
	}
	c.untold = why
}

func (c *clusterFile) writeCorosyncConf() error {
	text := corosyncconf.Text(c.others)
	switch old, err := os.ReadFile(c.conf); {
	case err == nil && string(old) == text:
		c.written = text
		return nil
	case err == nil && c.written == text && corosyncconf.Ours(old):
		return nil // somebody has edited it: corosync-cfgtool -R has to find the edit, to say that it has no effect
	case err == nil && !corosyncconf.Ours(old):
		if !corosyncconf.Sample(old) {
			return nil
		}
		if err := atomicfile.Write(c.conf+".sample", old, 0o644); err != nil {
			return err
		}
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := os.MkdirAll(filepath.Dir(c.conf), 0o755); err != nil {
		return err
	}
	if err := atomicfile.Write(c.conf, []byte(text), 0o644); err != nil {
		return err
	}
	c.written = text
	return nil
}
