// Package bundle answers the read-only requests of hcs from a support bundle, in place of a node's daemons.
package bundle

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// maxSize bounds the unpacked files that are kept in memory.
const maxSize = 512 << 20

// Bundle is the content of a file of hcs incidents bundle. Nothing of it is written to disk.
type Bundle struct {
	// Time is when it was made.
	Time   time.Time
	Status api.CRMStatus

	files     map[string][]byte
	doc       *cibxml.Element
	incidents []api.Incident // newest first
}

// Read loads a bundle.
func Read(name string) (*Bundle, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b := &Bundle{files: map[string][]byte{}}
	if err := b.unpack(f); err != nil {
		return nil, fmt.Errorf("invalid bundle %s: %w; use a file of hcs incidents bundle", name, err)
	}
	if err := b.parse(); err != nil {
		return nil, fmt.Errorf("cannot show the bundle %s: %w", name, err)
	}
	return b, nil
}

func (b *Bundle) unpack(r io.Reader) error {
	unzipped, err := gzip.NewReader(r)
	if err != nil {
		return err
	}
	archive, size := tar.NewReader(unzipped), int64(0)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		name := strings.TrimPrefix(path.Clean(header.Name), "holdfast/")
		if header.Typeflag != tar.TypeReg || strings.Contains(name, "/") && path.Ext(name) != ".json" {
			continue // logs and scheduler inputs are not shown
		}
		if size += min(header.Size, maxSize+1); size > maxSize {
			return fmt.Errorf("it unpacks to more than %d MiB", maxSize>>20)
		}
		if b.files[name], err = io.ReadAll(archive); err != nil {
			return err
		}
		b.Time = header.ModTime
	}
}

func (b *Bundle) parse() (err error) {
	if b.files["cib.xml"] == nil {
		if why := b.files["cib.error"]; why != nil {
			return fmt.Errorf("it has no CIB (%q); read its logs with tar", strings.TrimSpace(string(why)))
		}
		return errors.New("it has no cib.xml; use a file of hcs incidents bundle")
	}
	if b.doc, err = cibxml.Parse(string(b.files["cib.xml"])); err != nil {
		return fmt.Errorf("cib.xml: %w", err)
	}
	if b.doc.Child("configuration") == nil {
		return errors.New("cib.xml has no configuration")
	}
	if err := json.Unmarshal(b.files["status.json"], &b.Status); err != nil {
		return fmt.Errorf("status.json: %w", err)
	}
	for name, raw := range b.files {
		if path.Dir(name) == "incidents" {
			var in api.Incident
			if err := json.Unmarshal(raw, &in); err != nil {
				return fmt.Errorf("%q: %w", name, err)
			}
			b.incidents = append(b.incidents, in)
		}
	}
	slices.SortFunc(b.incidents, func(x, y api.Incident) int {
		return cmp.Or(cmp.Compare(y.Started, x.Started), strings.Compare(y.ID, x.ID))
	})
	return nil
}
