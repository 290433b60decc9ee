package adopt

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/simulate"
)

// peerTimeout bounds a command of Pacemaker that asks for something.
const peerTimeout = time.Minute

// peerProgram is the path of a command of Pacemaker or Corosync; "" when it is not installed. Holdfast's own commands may have the same names.
func peerProgram(s *session.Session, name string) string {
	for _, dir := range filepath.SplitList(s.Getenv("PATH")) {
		path := filepath.Join(dir, name)
		real, err := filepath.EvalSymlinks(path)
		if err != nil || strings.HasPrefix(filepath.Base(real), "holdfast-") {
			continue
		}
		if info, err := os.Stat(real); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return path
		}
	}
	return ""
}

// ask runs a command of Pacemaker or Corosync and returns what it prints.
func ask(ctx context.Context, s *session.Session, stdin, name string, args ...string) (string, error) {
	path := peerProgram(s, name)
	if path == "" {
		return "", session.Fail(api.CodeNoSuchObject, "%s of Pacemaker is not installed on this machine", name)
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &errs
	if err := cmd.Run(); err != nil {
		return out.String(), session.Fail(api.CodeError, "%s %s: %v %s", name, strings.Join(args, " "), err, strings.TrimSpace(errs.String()))
	}
	return out.String(), nil
}

// peerVersion is the version of the installed Pacemaker, "" without one.
func peerVersion(ctx context.Context, s *session.Session) string {
	text, err := ask(ctx, s, "", "crm_simulate", "--version")
	if words := strings.Fields(text); err == nil && len(words) > 1 {
		return words[1]
	}
	return ""
}

// planArgs have crm_simulate print its plan for the CIB on standard input.
var planArgs = []string{"--xml-pipe", "--run", "--output-as=xml"}

// peerPlan is what Pacemaker would do.
func peerPlan(ctx context.Context, s *session.Session, doc *cibxml.Element) ([]string, error) {
	text, err := ask(ctx, s, doc.String(), "crm_simulate", planArgs...)
	if err != nil {
		return nil, err
	}
	return survey.ReadPlan(text)
}

// ownPlan is what Holdfast would do, from the same command.
func ownPlan(ctx context.Context, s *session.Session, doc *cibxml.Element) ([]string, error) {
	text, err := ownSimulation(ctx, s, doc, planArgs...)
	if err != nil {
		return nil, err
	}
	return survey.ReadPlan(text)
}

func ownSimulation(ctx context.Context, s *session.Session, doc *cibxml.Element, args ...string) (string, error) {
	var out, errs bytes.Buffer
	env := &cli.Env{Name: "crm_simulate", Args: args, Stdin: strings.NewReader(doc.String()), Stdout: &out, Stderr: &errs, Getenv: s.Getenv, Dirs: s.Dirs}
	if code := simulate.Run(ctx, env); code != 0 {
		return "", session.Fail(code, "cannot compute a plan for this CIB: %v",
			errors.New(strings.TrimSpace(errs.String())))
	}
	return out.String(), nil
}
