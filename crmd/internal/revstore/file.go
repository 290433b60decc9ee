package revstore

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
)

// A revision is one file: two JSON values, header and body, compressed with gzip. It does not depend on any other file,
// so a missing or damaged one costs only itself.

// body holds the states around a change.
type body struct {
	XML  string `json:"xml"`
	File string `json:"file"`
	// The CIB before the change is a patch to XML. It is stored whole only where a patch cannot express it.
	ReversePatch string `json:"reverse_patch,omitempty"`
	XMLBefore    string `json:"xml_before,omitempty"`
	// FileBefore is nil if the cluster file has not changed.
	FileBefore *string `json:"file_before,omitempty"`
}

func fileName(k revision.Key) string { return fmt.Sprintf("%d-%d%s", k.Epoch, k.Index, suffix) }

const suffix = ".json.gz"

func encode(h revision.Header, before, after revision.State) ([]byte, error) {
	b := body{XML: after.Doc.Compact(), File: after.File}
	if before.File != after.File {
		b.FileBefore = &before.File
	}
	if before.Doc != nil {
		if b.ReversePatch = reversePatch(before.Doc, after.Doc); b.ReversePatch == "" {
			b.XMLBefore = before.Doc.Compact()
		}
	}
	var out bytes.Buffer
	z := compressors.Get().(*gzip.Writer)
	defer compressors.Put(z)
	z.Reset(&out)
	enc := json.NewEncoder(z)
	enc.SetEscapeHTML(false)
	err := errors.Join(enc.Encode(h), enc.Encode(b), z.Close())
	return out.Bytes(), err
}

// compressors are reused, because making one costs more than compressing a small CIB.
var compressors = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return z
}}

// reversePatch returns the patch from after to before, or "" if it would not restore before exactly.
func reversePatch(before, after *cibxml.Element) string {
	diff := cib.Diff(after, before, cib.DiffOptions{AttributeOrder: true})
	if diff == nil {
		return ""
	}
	patch := diff.XML()
	if restored, err := cib.ApplyPatch(after, patch, false); err != nil || !restored.Equal(before) {
		return ""
	}
	return patch.Compact()
}

func decodeHeader(r io.Reader) (h revision.Header, rest *json.Decoder, err error) {
	z, err := gzip.NewReader(r)
	if err != nil {
		return h, nil, err
	}
	rest = json.NewDecoder(z)
	err = rest.Decode(&h)
	h.Key.At = h.Revision.Time // older versions do not store it
	return h, rest, err
}

func decodeStates(r io.Reader) (before, after revision.State, err error) {
	_, rest, err := decodeHeader(r)
	if err != nil {
		return before, after, err
	}
	var b body
	if err := rest.Decode(&b); err != nil {
		return before, after, err
	}
	if _, err := rest.Token(); !errors.Is(err, io.EOF) { // gzip verifies its checksum at the end
		return before, after, errors.Join(errors.New("the file is damaged"), err)
	}
	if after.Doc, err = cibxml.Parse(b.XML); err != nil {
		return before, after, err
	}
	before.File, after.File = b.File, b.File
	if b.FileBefore != nil {
		before.File = *b.FileBefore
	}
	switch {
	case b.XMLBefore != "":
		before.Doc, err = cibxml.Parse(b.XMLBefore)
	case b.ReversePatch != "":
		var patch *cibxml.Element
		if patch, err = cibxml.Parse(b.ReversePatch); err == nil {
			before.Doc, err = cib.ApplyPatch(after.Doc, patch, false)
		}
	}
	return before, after, err
}
