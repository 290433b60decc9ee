package incidents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Bounds of the logs in a bundle. The newest lines are kept.
const (
	maxLogBytes    = 16 << 20
	maxLogLines    = 100000
	journalTimeout = 30 * time.Second
)

// addConfiguration adds the CIB and the cluster file. It comes first, because it finds the secrets that are hidden in
// all other files.
func (b *bundle) addConfiguration(ctx context.Context, s *session.Session) {
	file, fileErr := readClusterFile(ctx, s)
	doc, err := s.Document(ctx)
	b.secrets = outline.Secrets{Private: privateParams(ctx, s, doc)}.WithFile(file)
	if err != nil {
		b.addError("cib", err)
	} else {
		b.addCIB("cib.xml", doc)
	}
	if fileErr == nil {
		var values []string
		file, values, fileErr = b.secrets.HideFile(file)
		b.redactor.AddSecrets(values...)
	}
	if fileErr != nil {
		b.addError("cluster", fileErr)
		return
	}
	b.add("cluster.toml", []byte(file))
}

// readClusterFile returns this node's file. A user who may not read that gets the part that crmd shows.
func readClusterFile(ctx context.Context, s *session.Session) (string, error) {
	raw, err := os.ReadFile(s.Dirs.ClusterFile())
	var agreed api.ClusterFile
	if err != nil && get(ctx, s, api.PathFile, &agreed) == nil && agreed.Text != "" {
		return agreed.Text, nil
	}
	return string(raw), err
}

// privateParams returns the parameter names that the installed OCF agents of a CIB declare private.
func privateParams(ctx context.Context, s *session.Session, doc *cibxml.Element) (names []string) {
	catalogue := agents.New(ctx, s.Getenv)
	doc.Child("configuration").Walk(func(e *cibxml.Element) bool {
		if e.Get("class") != "ocf" {
			return true
		}
		a, _ := catalogue.Describe(agent.Ref{Class: "ocf", Provider: e.Get("provider"), Type: e.Get("type")})
		for _, name := range agent.Secret(a) {
			if agent.IsSecret(a, name) {
				names = append(names, name)
			}
		}
		return false
	})
	return names
}

func (b *bundle) addCIB(name string, doc *cibxml.Element) {
	b.redactor.AddSecrets(b.secrets.Values(doc)...)
	b.redactor.AddPublicNames(outline.ListPublicNames(doc)...)
	b.add(name, []byte(masked(b.secrets.Hide(doc)).String()))
}

func (b *bundle) addError(name string, err error) { b.addText(name+".error", []byte(err.Error()+"\n")) }

func (b *bundle) addText(name string, text []byte) {
	b.add(name, []byte(b.redactor.Text(string(text))))
}

// journalDir exists where journald runs.
const journalDir = "/run/systemd/journal"

// addLogs adds the daemons' logs: the journal under systemd, and node.log without it.
func (b *bundle) addLogs(ctx context.Context, s *session.Session, since time.Time) {
	found := false
	for _, name := range []string{"node.log.1", "node.log"} {
		if text, err := readTail(filepath.Join(s.Dirs.Var, name)); err == nil {
			b.addText("logs/"+name, text)
			found = true
		} else if !errors.Is(err, fs.ErrNotExist) {
			b.addError("logs/"+name, err)
		}
	}
	text, err := readJournal(ctx, since)
	_, noJournal := os.Stat(journalDir)
	switch {
	case err == nil:
		b.addText("logs/journal.log", text)
	case found:
	case errors.Is(noJournal, fs.ErrNotExist):
		const none = "this machine has no journal and no node.log: the daemons log to their standard error"
		s.Warn("the bundle has no logs, because %s", none)
		b.add("logs/none.txt", []byte(none+"\n"))
	default:
		b.addError("logs/journal", err)
	}
}

func readTail(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	skipped := max(0, info.Size()-maxLogBytes)
	text, err := io.ReadAll(io.NewSectionReader(f, skipped, maxLogBytes))
	if skipped > 0 { // the first line is incomplete
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text, err
}

func readJournal(ctx context.Context, since time.Time) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "journalctl", "--no-pager", "--quiet", "--output=short-iso-precise", "--reverse",
		"--unit=holdfast*", fmt.Sprintf("--since=@%d", since.Unix()), fmt.Sprintf("--lines=%d", maxLogLines))
	var stderr bytes.Buffer
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	text, err := cmd.Output()
	switch {
	case err != nil:
		return nil, fmt.Errorf("journalctl: %w %s", err, bytes.TrimSpace(stderr.Bytes()))
	case len(text) == 0:
		return nil, errors.New("the journal has no holdfast* entries from that time that this user may read")
	}
	// With --since, journalctl counts --lines from the oldest entry unless it runs backwards.
	lines := slices.Collect(bytes.Lines(text))
	slices.Reverse(lines)
	return bytes.Join(lines, nil), nil
}
