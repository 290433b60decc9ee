package report

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// stars stands for what nobody may read.
const stars = "******"

// maxLine bounds a line of a log. The rest of a longer one is another line.
const maxLine = 1 << 20

// hidden masks the files of a report, and remembers the secrets of the configuration for the files after it.
type hidden struct {
	patterns []string // what the caller has added
	more     []*regexp.Regexp
	redactor redact.Redactor
}

func newHidden() *hidden { return &hidden{redactor: redact.Redactor{Mask: stars}} }

// also masks settings whose names match another pattern.
func (h *hidden) also(pattern string) error {
	re, err := regexp.Compile("(?i)" + pattern)
	if err != nil {
		return fmt.Errorf("-p: %w", err)
	}
	h.patterns, h.more = append(h.patterns, pattern), append(h.more, re)
	h.redactor.AddNamePattern(re)
	return nil
}

// findPrivate treats the names that match the caller's patterns as private parameters.
func (h *hidden) findPrivate(names []string) outline.Secrets {
	return outline.Secrets{Private: slices.DeleteFunc(names, func(name string) bool {
		return !slices.ContainsFunc(h.more, func(re *regexp.Regexp) bool { return re.MatchString(name) })
	})}
}

// cib masks the values of a CIB and remembers them.
func (h *hidden) cib(doc *cibxml.Element) string {
	var names []string
	doc.Walk(func(e *cibxml.Element) bool {
		names = append(names, e.Get("name"))
		return true
	})
	secrets := h.findPrivate(names)
	h.redactor.AddSecrets(secrets.Values(doc)...)
	h.redactor.AddPublicNames(outline.ListPublicNames(doc)...)
	return strings.ReplaceAll(secrets.Hide(doc).String(), redact.Placeholder, stars)
}

// clusterFile remembers the secrets of a cluster file. One with mistakes is masked by the names alone.
func (h *hidden) clusterFile(text string) {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n=.,{\"'", r) })
	_, values, _ := h.findPrivate(words).HideFile(text)
	h.redactor.AddSecrets(values...)
}

// copy masks a text on its way.
func (h *hidden) copy(to io.Writer, from io.Reader) error {
	in, out := bufio.NewReaderSize(from, maxLine), bufio.NewWriter(to)
	for {
		line, err := in.ReadSlice('\n')
		if _, failed := out.WriteString(h.redactor.Text(string(line))); failed != nil {
			return failed
		}
		if errors.Is(err, io.EOF) {
			return out.Flush()
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
}
