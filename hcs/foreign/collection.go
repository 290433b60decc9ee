package foreign

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/textfile"
)

// collection is what a folder or an archive has of a cluster: a backup that pcs has made, or a report with the files of every node.
type collection struct {
	name    string
	confs   []Text // each corosync.conf and cluster.conf
	cib     *Text  // the newest
	version cib.Version
}

// open returns the text of a file, or what a folder or an archive has.
func open(name string) ([]Text, []string, error) {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return folder(name)
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	content, _, err := textfile.Unpacked(f)
	if err != nil {
		return nil, nil, fmt.Errorf("read %s: %w", name, err)
	}
	in := bufio.NewReader(content)
	// An error shows again when the text is read.
	if head, _ := in.Peek(262); len(head) == 262 && string(head[257:]) == "ustar" {
		return archive(name, in)
	}
	text, err := textfile.ReadFrom(in, name, cibxml.MaxSize)
	return []Text{{name, text}}, nil, err
}

func folder(name string) ([]Text, []string, error) {
	c := collection{name: name}
	err := fs.WalkDir(os.DirFS(name), ".", func(at string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !describes(at) {
			return err
		}
		at = path.Join(name, at)
		text, err := textfile.Read(at, cibxml.MaxSize)
		if err == nil {
			c.add(Text{at, text})
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	return c.texts()
}

func archive(name string, in io.Reader) ([]Text, []string, error) {
	c := collection{name: name}
	for t := tar.NewReader(in); ; {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return c.texts()
		}
		if err != nil {
			return nil, nil, fmt.Errorf("read %s: %w", name, err)
		}
		if h.Typeflag != tar.TypeReg || !describes(h.Name) {
			continue
		}
		at := path.Join(name, h.Name)
		text, err := textfile.ReadFrom(t, at, cibxml.MaxSize)
		if err != nil {
			return nil, nil, err
		}
		c.add(Text{at, text})
	}
}

// describes reports whether a file with this name describes a cluster.
func describes(name string) bool {
	switch path.Base(name) {
	case "corosync.conf", "cluster.conf", "cib.xml", "cib.xml.live": // the last is the state, in a report of Pacemaker
		return true
	}
	return false
}

func (c *collection) add(t Text) {
	if path.Ext(t.Path) == ".conf" {
		c.confs = append(c.confs, t)
		return
	}
	var version cib.Version
	if doc, err := cibxml.Parse(t.Text); err == nil { // else the error is told when it is the only one
		version = cib.VersionOf(doc)
	}
	if c.cib == nil || version.Compare(c.version) > 0 {
		c.cib, c.version = &t, version
	}
}

// texts are the newest CIB and the file with the nodes that belongs to it.
func (c *collection) texts() (list []Text, notes []string, err error) {
	if len(c.confs) > 0 {
		conf := slices.MaxFunc(c.confs, func(a, b Text) int { return c.rank(a) - c.rank(b) })
		list = append(list, conf)
		for _, other := range c.confs {
			if path.Base(other.Path) == path.Base(conf.Path) && other.Text != conf.Text {
				notes = append(notes, fmt.Sprintf("%s differs from %s, which was used.", other.Path, conf.Path))
			}
		}
	}
	if c.cib != nil {
		list = append(list, *c.cib)
	}
	if list == nil {
		return nil, nil, session.Fail(api.CodeNoInput, "%s has neither a corosync.conf nor a cib.xml", c.name)
	}
	return list, notes, nil
}

// rank is higher for a file beside the CIB, which is of the same cluster, and then for that of the newer stack.
func (c *collection) rank(conf Text) (n int) {
	if c.cib != nil && path.Dir(conf.Path) == path.Dir(c.cib.Path) {
		n = 2
	}
	if path.Base(conf.Path) == "corosync.conf" {
		n++
	}
	return n
}
