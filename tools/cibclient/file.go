package cibclient

import (
	"bytes"
	"compress/bzip2"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/schema"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// file is a CIB in a file. Every change is saved at once.
type file struct {
	path   string
	doc    *cibxml.Element
	from   cib.Version // the cluster's, from which it was made
	groups []string    // of the user, as pcsd knows them

	readOnly bool
}

func (f *file) close() {}

// openFile reads a CIB. A status section is added where there is none; what the schema does not allow is
// refused.
func openFile(env *cli.Env, path string) (*file, error) {
	raw, err := ReadFile(env, path)
	if err != nil {
		return nil, &cib.Error{Code: cib.CodeNoObject, Msg: "No such device or address", Detail: []string{err.Error()}}
	}
	doc, err := cibxml.Parse(string(raw))
	if err != nil {
		return nil, invalid(fmt.Sprintf("%s: %v", path, err))
	}
	if doc.Name != "cib" {
		return nil, invalid(fmt.Sprintf("%s: the document is a <%s>, not a <cib>", path, doc.Name))
	}
	if doc.Child("status") == nil {
		doc = cib.WithStatus(doc, cibxml.New("status"))
	}
	if _, named := doc.Lookup("validate-with"); !named {
		doc = cib.WithAttrs(doc, "validate-with", schema.Detect(doc))
	}
	if problems := schema.Check(nil, doc); len(problems) > 0 {
		var lines []string
		for _, p := range problems {
			lines = append(lines, path+": "+p.String())
		}
		return nil, invalid(lines...)
	}
	return &file{path: path, doc: doc, from: cib.MadeFrom(string(raw), doc), groups: strings.Fields(env.Getenv("CIB_user_groups"))}, nil
}

func invalid(detail ...string) error {
	return &cib.Error{Code: cib.CodeSchema, Msg: "Update does not conform to the configured schema", Detail: detail}
}

// ReadFile reads a whole file, which may be compressed with bzip2, or standard input for "-".
func ReadFile(env *cli.Env, path string) ([]byte, error) {
	var in io.Reader = env.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	if strings.HasSuffix(path, ".bz2") {
		in = bzip2.NewReader(in)
	}
	raw, err := io.ReadAll(io.LimitReader(in, cibxml.MaxSize+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return raw, nil
}

func (f *file) do(ctx context.Context, cmd cib.Command) (Result, error) {
	cmd.Now = 0 // a file keeps the time of the last change that the cluster made
	view, check, err := acl.Guard(f.doc, cmd.User, f.groups)
	if err != nil {
		return Result{}, err
	}
	if cmd.Op.Writes() {
		view, cmd.Check = f.doc, check
	}
	r, err := cib.Apply(view, cmd)
	if err != nil {
		return Result{}, withoutSecrets(err, check != nil)
	}
	if cmd.Op.Writes() {
		if err := f.save(ctx, r.Doc); err != nil {
			return Result{}, err
		}
		f.doc = r.Doc
	}
	return Result{Output: r.Output, Version: cib.VersionOf(r.Doc), Note: r.Note}, nil
}

// withoutSecrets takes the refused document out of an error that a restricted user gets.
func withoutSecrets(err error, restricted bool) error {
	var refused *cib.Error
	if restricted && errors.As(err, &refused) {
		refused.Refused = nil
	}
	return err
}

// save writes the document back into the same file, so that programs which have it open see the change, as pcs does with its
// temporary files.
func (f *file) save(ctx context.Context, doc *cibxml.Element) error {
	if f.readOnly {
		return fmt.Errorf("a CIB given with --xml-file is read-only; to change %s, set CIB_file to it", f.path)
	}
	if f.path == "-" {
		return fmt.Errorf("the CIB comes from standard input and cannot be changed; name a file in CIB_file")
	}
	data := []byte(doc.Format(cibxml.Style{Indent: true, Entities: true}) + cib.Lineage(doc, f.from))
	if strings.HasSuffix(f.path, ".bz2") {
		var err error
		if data, err = compress(ctx, data); err != nil {
			return fmt.Errorf("save %s: %w", f.path, err)
		}
	}
	if err := overwrite(f.path, data); err != nil {
		return fmt.Errorf("cannot save the CIB: %w", err)
	}
	return nil
}

// overwrite replaces what is in a file. On an error the old content is there again.
func overwrite(path string, data []byte) (err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("it comes from %s, which is not a file and cannot be changed", path)
	}
	was, err := io.ReadAll(f)
	if err != nil || bytes.Equal(was, data) {
		return err
	}
	if err = fill(f, data); err != nil {
		return errors.Join(err, fill(f, was))
	}
	return f.Sync()
}

// fill makes data the content of a file. What is longer than before is written first, because only that can fail on a full disk.
func fill(f *os.File, data []byte) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	old := int(min(info.Size(), int64(len(data))))
	if old < len(data) {
		if _, err := f.WriteAt(data[old:], int64(old)); err != nil {
			return err
		}
	}
	if _, err := f.WriteAt(data[:old], 0); err != nil {
		return err
	}
	return f.Truncate(int64(len(data)))
}

// compress makes bzip2 of data with the program of that name: Go's library can only read the format.
func compress(ctx context.Context, data []byte) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "bzip2", "-c")
	cmd.Stdin = bytes.NewReader(data)
	return cmd.Output()
}
