package incidents

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// maxBundled bounds the incidents in a bundle.
const maxBundled = 100

// Bundle is "incidents bundle".
func Bundle(s *session.Session) *cobra.Command {
	to, since, noLogs := "", 24*time.Hour, false
	return verb.New(verb.Verb{
		Use: "bundle [ID]", Short: "Write a support bundle as a tar file", Min: 0, Max: 1,
		Long: `The file has the incident, or all incidents of the last day, as JSON and as text. It also has the
scheduler's input (for crm_simulate), the CIB, the cluster file, the configuration history, and this node's logs, state,
links, vitals, alarms and timeline. Known secrets are hidden. It also works while the daemons are down.`,
		Examples: `  hcs incidents bundle --to /tmp/shop.tar.gz
  hcs incidents bundle 20241017-103838-n2-1`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&to, "to", "",
				"the `file` to write, or - for standard output; the default is ./holdfast-TIME.tar.gz")
			f.BoolVar(&noLogs, "no-logs", false, "leave out the logs of the daemons")
			verb.Span(f, &since, "since", "how far back to look")
		},
		Run: func(ctx context.Context, args []string) error {
			var picked []api.Incident
			from := s.Now().Add(-since)
			if len(args) == 1 {
				in, err := Get(ctx, s, args[0])
				if err != nil {
					return err
				}
				picked = append(picked, *in)
				if began := time.UnixMilli(in.Started).Add(-time.Hour); began.Before(from) {
					from = began
				}
			} else {
				list, err := List(ctx, s, Query{Since: from})
				if session.NotRunning(err) || session.Code(err) == api.CodeTimeout {
					s.Warn("the bundle has no incidents: %v", err)
				} else if err != nil {
					return err
				}
				picked = list[:min(len(list), maxBundled)]
			}
			if noLogs {
				from = time.Time{}
			}
			return write(ctx, s, to, picked, from)
		},
	})
}

// write makes the file. One that cannot be finished is removed.
func write(ctx context.Context, s *session.Session, to string, list []api.Incident, logsSince time.Time) (err error) {
	if to == "-" {
		return pack(ctx, s, s.Out, list, logsSince)
	}
	if to == "" {
		to = "holdfast-" + s.Now().UTC().Format("20060102-150405") + ".tar.gz"
	}
	f, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if e := f.Close(); err == nil {
			err = e
		}
		if err != nil {
			os.Remove(to)
			return
		}
		s.Say("%s contains %d incidents.", to, len(list))
	}()
	return pack(ctx, s, f, list, logsSince)
}

// bundle is a tar file that is being written. The first error stays.
type bundle struct {
	tar      *tar.Writer
	now      time.Time
	err      error
	secrets  outline.Secrets
	redactor redact.Redactor // knows the secrets that were found so far
}

func (b *bundle) add(name string, data []byte) {
	if b.err != nil {
		return
	}
	b.err = b.tar.WriteHeader(&tar.Header{Name: filepath.Join("holdfast", name), Mode: 0o600, Size: int64(len(data)), ModTime: b.now})
	if b.err == nil {
		_, b.err = b.tar.Write(data)
	}
}

func (b *bundle) json(name string, v any) {
	raw, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		raw = []byte(err.Error())
	}
	b.add(name, b.redactor.JSON(append(raw, '\n')))
}

// input adds what the scheduler was given, without passwords.
func (b *bundle) input(ctx context.Context, s *session.Session, id string, transition int) {
	name := fmt.Sprintf("incidents/%s.%d", id, transition)
	text, err := planInput(ctx, s, id, transition)
	var doc *cibxml.Element
	if err == nil {
		doc, err = cibxml.Parse(text)
	}
	if err != nil {
		b.add(name+".error", []byte(err.Error()+"\n"))
		return
	}
	b.addCIB(name+".xml", doc)
}

// masked writes the placeholders of a CIB as asterisks, by which importers recognize them.
func masked(e *cibxml.Element) *cibxml.Element {
	if e.Get("value") == redact.Placeholder {
		return e.WithAttr("value", "****")
	}
	children := make([]*cibxml.Element, 0, len(e.Children))
	for _, c := range e.Children {
		children = append(children, masked(c))
	}
	return e.WithChildren(children)
}

// told is an incident as a story.
func told(s *session.Session, in *api.Incident) []byte {
	var text bytes.Buffer
	quiet := *s
	quiet.Out, quiet.Terminal = &text, false
	Tell(&quiet, in)
	return text.Bytes()
}

// pack writes the files. What cannot be had is said in its place, because a bundle is made when something is broken.
func pack(ctx context.Context, s *session.Session, w io.Writer, list []api.Incident, logsSince time.Time) error {
	z := gzip.NewWriter(w)
	b := &bundle{tar: tar.NewWriter(z), now: s.Now()}
	b.addConfiguration(ctx, s)
	for _, head := range list {
		in, err := Get(ctx, s, head.ID)
		if err != nil {
			b.add("incidents/"+head.ID+".error", []byte(err.Error()+"\n"))
			continue
		}
		b.json("incidents/"+in.ID+".json", in)
		b.addText("incidents/"+in.ID+".txt", told(s, in))
		for _, d := range in.Decision {
			b.input(ctx, s, in.ID, d.Transition)
		}
	}
	if !logsSince.IsZero() {
		b.addLogs(ctx, s, logsSince)
	}
	for name, path := range map[string]string{"status": api.PathCRMStatus, "vitals": api.PathVitals, "alarms": api.PathAlarms, "throttle": api.PathThrottle,
		"timeline": api.PathTimeline, "supervision": api.PathSupervise, "history": api.PathHistory} {
		var v json.RawMessage
		if err := get(ctx, s, path, &v); err != nil {
			b.add(name+".error", []byte(err.Error()+"\n"))
		} else {
			b.json(name+".json", v)
		}
	}
	var links json.RawMessage
	corosync := s.Corosync()
	defer corosync.Close()
	if err := corosync.Call(ctx, "GET", api.PathLinks, nil, &links); err != nil {
		b.add("links.error", []byte(err.Error()+"\n"))
	} else {
		b.json("links.json", links)
	}
	if b.err == nil {
		b.err = b.tar.Close()
	}
	if err := z.Close(); b.err == nil {
		b.err = err
	}
	if b.err != nil {
		return fmt.Errorf("cannot write the bundle: %w", b.err)
	}
	return nil
}
