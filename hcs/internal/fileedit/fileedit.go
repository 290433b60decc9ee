// Package fileedit changes the cluster file for commands that edit one of its sections.
package fileedit

import (
	"context"
	"net/http"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// File is the cluster file that is to be changed: the cluster's, or this node's where no cluster runs.
type File struct {
	Text    string
	version uint64
	Local   bool
	Parsed  *clusterfile.File
}

// Load reads the file. subject is what the caller wants of it, in the plural, for an error message.
func Load(ctx context.Context, s *session.Session, subject string) (*File, error) {
	if s.CIBFile != "" {
		return nil, session.Fail(api.CodeUsage, "%s are not part of a CIB; omit --cib", subject)
	}
	crm := s.CRM()
	defer crm.Close()
	var have api.ClusterFile
	f := &File{}
	switch err := crm.Call(ctx, http.MethodGet, api.PathFile, nil, &have); {
	case err == nil:
		f.Text, f.version = have.Text, have.Version
	case session.NotRunning(err):
		raw, err := os.ReadFile(s.Dirs.ClusterFile())
		if err != nil {
			return nil, session.Fail(api.CodeNoInput, "%v; is this machine part of a cluster?", err)
		}
		f.Text, f.Local = string(raw), true
	default:
		return nil, err
	}
	var err error
	if f.Parsed, err = clusterfile.Parse("the cluster file", []byte(f.Text)); err != nil {
		return nil, session.Fail(api.CodeConfig, "%v", err)
	}
	return f, nil
}

// save brings a changed text into effect everywhere.
func (f *File) save(ctx context.Context, s *session.Session, text string) error {
	if _, err := clusterfile.Parse("the changed cluster file", []byte(text)); err != nil {
		return session.Fail(api.CodeConfig, "%v\nNothing was changed.", err)
	}
	if f.Local {
		if err := atomicfile.Write(s.Dirs.ClusterFile(), []byte(text), 0o640); err != nil {
			return session.Fail(api.CodeCantCreate, "%v", err)
		}
		s.Say("The cluster is not running on this node, so only this node's file %s was changed.", s.Dirs.ClusterFile())
		return nil
	}
	crm := s.CRM()
	defer crm.Close()
	return crm.Call(ctx, http.MethodPut, api.PathFile, api.ClusterFile{Text: text, Base: f.version}, nil)
}

// maxTries bounds the retries after concurrent changes. retryPause lets such a change reach this node.
const (
	maxTries   = 10
	retryPause = 100 * time.Millisecond
)

// Change edits the cluster file. It returns the previous file, and whether it has changed. After a concurrent change
// it edits the new file.
func Change(
	ctx context.Context, s *session.Session, subject string, edit func(f *File) (text string, err error),
) (*File, bool, error) {
	for try := 1; ; try++ {
		f, err := Load(ctx, s, subject)
		if err != nil {
			return nil, false, err
		}
		text, err := edit(f)
		if err != nil {
			return nil, false, err
		}
		if text == f.Text {
			s.Say("Nothing to change.")
			return f, false, nil
		}
		if err = f.save(ctx, s, text); session.Code(err) != api.CodeOld || try == maxTries {
			return f, err == nil, err
		}
		select {
		case <-time.After(time.Duration(try) * retryPause):
		case <-ctx.Done():
			return nil, false, ctx.Err()
		}
	}
}
