package report

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dsnet/compress/bzip2"
)

// deliver puts the finished report where the caller wants it.
func (c *call) deliver(work, name string) error {
	if c.dest == "-" {
		return pack(c.env.Stdout, work)
	}
	to := strings.TrimSuffix(c.dest, ".tar.bz2")
	if !c.directory {
		to += ".tar.bz2"
	}
	if _, err := os.Lstat(to); err == nil {
		return fmt.Errorf("%s already exists; choose another destination", to)
	}
	if c.directory {
		if err := os.CopyFS(to, os.DirFS(filepath.Join(work, name))); err != nil {
			return err
		}
	} else if err := archive(to, work); err != nil {
		return err
	}
	fmt.Fprintf(c.env.Stdout, "The report is in %s\n", to)
	return nil
}

// archive makes a compressed archive, or nothing.
func archive(to, dir string) (err error) {
	f, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			os.Remove(to)
		}
	}()
	packed, err := bzip2.NewWriter(f, nil)
	if err != nil {
		return err
	}
	return errors.Join(pack(packed, dir), packed.Close())
}

func pack(to io.Writer, dir string) error {
	w := tar.NewWriter(to)
	if err := w.AddFS(os.DirFS(dir)); err != nil {
		return err
	}
	return w.Close()
}

// unpack takes the report of another node. Its first directory is the name of the whole report.
func unpack(from io.Reader, dir string) error {
	root, err := os.OpenRoot(dir) // whatever the names in the archive are
	if err != nil {
		return err
	}
	defer root.Close()
	r, files := tar.NewReader(from), 0
	for {
		h, err := r.Next()
		if errors.Is(err, io.EOF) && files > 0 {
			return nil
		}
		if errors.Is(err, io.EOF) {
			return errors.New("it has sent nothing")
		}
		if err != nil {
			return err
		}
		_, name, _ := strings.Cut(strings.TrimSuffix(h.Name, "/"), "/")
		if name == "" || h.Typeflag != tar.TypeReg {
			continue
		}
		if err := root.Mkdir(filepath.Dir(name), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		f, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, r)
		if err = errors.Join(err, f.Close()); err != nil {
			return err
		}
		files++
	}
}
