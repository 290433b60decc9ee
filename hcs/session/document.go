package session

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"syscall"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/textfile"
)

// Document reads the whole CIB, or what access control lets the user see of it.
func (s *Session) Document(ctx context.Context) (*cibxml.Element, error) {
	doc, _, err := s.View(ctx)
	return doc, err
}

// View is Document; partial tells that access control hides something from the user.
func (s *Session) View(ctx context.Context) (doc *cibxml.Element, partial bool, err error) {
	return s.view(ctx, query{})
}

// Configuration is Document for a command that does not look at the state of resources. The status section may lack
// the operation history, which is most of a large CIB.
func (s *Session) Configuration(ctx context.Context) (*cibxml.Element, error) {
	doc, _, err := s.view(ctx, query{noHistory: true})
	return doc, err
}

// FetchHistory returns a document of an Edited with the operation history. If that cannot be read, it returns doc.
func (s *Session) FetchHistory(ctx context.Context, doc *cibxml.Element) *cibxml.Element {
	if s.CIBFile != "" || doc.Child("status").Child("node_state").Child("lrm") != nil {
		return doc
	}
	whole, err := s.Document(ctx)
	if err != nil {
		return doc
	}
	return cib.WithStatus(doc, whole.Child("status"))
}

// query says how the CIB is read.
type query struct {
	latest    bool // from the DC
	noHistory bool
}

func (q query) path() string {
	path := api.PathCIB + "?" + api.CIBParamRaw + "=1"
	if q.noHistory {
		path += "&" + api.CIBParamNoHistory + "=1"
	}
	return path
}

func (s *Session) view(ctx context.Context, q query) (doc *cibxml.Element, partial bool, err error) {
	if s.CIBFile != "" {
		doc, _, err := s.readFile()
		if err == nil && doc.Child("configuration") == nil {
			return nil, false, Fail(api.CodeBadData, "invalid CIB %s: it has no <configuration>", s.CIBFile)
		}
		return doc, false, err
	}
	reply, err := s.cib(ctx, api.CIBRequest{Op: string(cib.OpQuery), Latest: q.latest}, q.path())
	if err != nil {
		return nil, false, err
	}
	s.partial, s.hidesServices = reply.Partial, reply.Partial && !reply.ShowsServices
	if doc, err = cibxml.Parse(reply.XML); err != nil {
		return nil, false, fmt.Errorf("cannot read the configuration: %w", err)
	}
	if reply.Partial {
		version, err := cib.ParseVersion(reply.Version)
		if err != nil {
			return nil, false, fmt.Errorf("cannot read the configuration: %w", err)
		}
		doc = s.completed(ctx, doc, version)
	}
	return doc, reply.Partial, nil
}

func (s *Session) readFile() (doc *cibxml.Element, text string, err error) {
	text, err = textfile.Read(s.CIBFile, cibxml.MaxSize)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", Fail(api.CodeNoInput, "%v; to create it from the cluster's configuration: hcs cib query %s",
			err, s.CIBFile)
	}
	if err != nil {
		return nil, "", Fail(api.CodeNoInput, "%v", err)
	}
	doc, err = cibxml.Parse(text)
	if err != nil {
		return nil, "", Fail(api.CodeBadData, "%s: %v", s.CIBFile, err)
	}
	if !doc.IsTag("cib") {
		return nil, "", Fail(api.CodeBadData, "%s: the document is <%s>, not <cib>", s.CIBFile, doc.Name)
	}
	return doc, text, nil
}

// CIB performs one operation on the cluster's CIB or on the file.
func (s *Session) CIB(ctx context.Context, req api.CIBRequest) (api.CIBReply, error) {
	if s.CIBFile == "" {
		return s.cib(ctx, req, api.PathCIB)
	}
	unlock, err := lock(s.CIBFile)
	if err != nil {
		return api.CIBReply{}, err
	}
	defer unlock()
	doc, text, err := s.readFile()
	if err != nil {
		return api.CIBReply{}, err
	}
	cmd := cib.Command{Op: cib.Op(req.Op), Section: req.Section, XPath: req.XPath, AllowCreate: req.AllowCreate, All: req.All,
		NoChildren: req.NoChildren, PathsOnly: req.PathsOnly}
	if req.Base != "" {
		base, err := cib.ParseVersion(req.Base)
		if err != nil {
			return api.CIBReply{}, err
		}
		cmd.Base = &base
	}
	if req.Input != "" {
		if cmd.Input, err = cibxml.Parse(req.Input); err != nil {
			return api.CIBReply{}, Fail(api.CodeBadData, "%v", err)
		}
	}
	res, err := cib.Apply(doc, cmd)
	if err != nil {
		return api.CIBReply{}, refused(err)
	}
	reply := api.CIBReply{Version: cib.VersionOf(res.Doc).String(), Note: res.Note}
	if res.Output != nil {
		reply.XML = res.Output.String()
	}
	if res.Doc != doc {
		if packed, err := textfile.Packed(s.CIBFile); err != nil {
			return api.CIBReply{}, Fail(api.CodeNoInput, "%v", err)
		} else if packed {
			return api.CIBReply{}, Fail(api.CodeCantCreate, "%s is compressed and cannot be changed; unpack it first", s.CIBFile)
		}
		err = atomicfile.Write(s.CIBFile, []byte(cib.FileText(res.Doc, cib.MadeFrom(text, doc))), 0o640)
	}
	return reply, err
}

// lock keeps other hcs from changing a file at the same time. Each change puts a new file in the place of the old one, so
// the lock counts only when the file is still the one of that name.
func lock(path string) (unlock func(), err error) {
	for {
		f, err := os.Open(path)
		if err != nil {
			return nil, Fail(api.CodeNoInput, "%v", err)
		}
		if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
			f.Close()
			return nil, Fail(api.CodeIO, "lock %s: %v", path, err)
		}
		mine, err := f.Stat()
		if now, gone := os.Stat(path); err == nil && gone == nil && os.SameFile(mine, now) {
			return func() { f.Close() }, nil
		}
		f.Close()
	}
}

func (s *Session) cib(ctx context.Context, req api.CIBRequest, path string) (api.CIBReply, error) {
	crm := s.CRM()
	defer crm.Close()
	req.Client = Client
	var reply api.CIBReply
	err := crm.CallRaw(ctx, http.MethodPost, path, req, &reply, &reply.XML)
	return reply, err
}

// refused gives an error of package cib its exit code.
func refused(err error) error {
	if e, ok := err.(*cib.Error); ok {
		return &ipc.Error{Code: e.Code, Message: e.Error()}
	}
	return err
}

// Edited is what a change of the configuration did.
type Edited struct {
	// Before and After are the whole documents. Unless the command waits, they may lack the operation history: see
	// FetchHistory.
	Before, After *cibxml.Element
	// Version is the CIB's version after the change.
	Version string
	Changes []outline.Change
	// Also is what went because it was about something that the change removed, for a person.
	Also []string

	noHistory bool
	named     []string // see ChangeTargetRole
}

// maxAttempts bounds how often an edit is tried again because somebody else changed the configuration meanwhile. Agents may do that many times a
// second, so from the second attempt on the edit begins with the DC's copy.
const maxAttempts = 50

// Edit changes the configuration: change gets the element <configuration> and returns another one. When somebody
// else changes the configuration at the same time it is called again with the new one, so nobody's change is
// lost. A change that changes nothing is not written.
func (s *Session) Edit(ctx context.Context, change func(conf *cibxml.Element) (*cibxml.Element, error)) (*Edited, error) {
	for attempt := 1; ; attempt++ {
		doc, partial, err := s.view(ctx, query{latest: attempt > 1, noHistory: !s.waits()})
		if err != nil {
			return nil, err
		}
		var also []string
		e, err := s.editOnce(ctx, doc, partial, func(conf *cibxml.Element) (*cibxml.Element, error) {
			next, err := change(conf)
			if err == nil {
				next, also = edit.Settle(conf, next)
			}
			return next, err
		})
		if Code(err) != api.CodeOld || attempt == maxAttempts {
			if e != nil {
				e.Also, e.noHistory = also, !s.waits()
			}
			return e, err
		}
	}
}

// Write puts another configuration in the place of that in doc, the document that was read last. The error has the code
// api.CodeOld when somebody else has changed the configuration since.
func (s *Session) Write(ctx context.Context, doc, conf *cibxml.Element) (*Edited, error) {
	return s.editOnce(ctx, doc, s.partial, func(*cibxml.Element) (*cibxml.Element, error) { return conf, nil })
}

// CheckSafety refuses a change that endangers data. No database runs in a CIB file, so a script may build one there in
// any order; the push is checked.
func (s *Session) CheckSafety(before, after *cibxml.Element) error {
	if err := edit.CheckExclusive(before, after); err != nil || s.CIBFile != "" {
		return err
	}
	return edit.CheckDatabases(before, after)
}

func (s *Session) editOnce(ctx context.Context, doc *cibxml.Element, partial bool, change func(*cibxml.Element) (*cibxml.Element, error)) (*Edited, error) {
	conf := doc.Child("configuration")
	changed, err := change(conf)
	if err != nil {
		return nil, err
	}
	if err := s.CheckSafety(conf, changed); err != nil {
		return nil, Fail(api.CodeUnsafe, "%v", err)
	}
	e := &Edited{Before: doc, After: doc.WithChild(conf, changed), Version: cib.VersionOf(doc).String(), Changes: outline.Diff(conf, changed)}
	if conf.Equal(changed) {
		return e, nil
	}
	req, changes := s.makeWriteRequest(e, partial)
	if !changes {
		return e, nil
	}
	reply, err := s.CIB(ctx, req)
	if err != nil {
		return nil, err
	}
	e.Version = reply.Version
	return e, nil
}
