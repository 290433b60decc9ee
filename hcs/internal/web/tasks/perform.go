// Package tasks performs the tasks of the web interface with the commands of hcs, and hides the secrets in their
// output. It runs as the logged-in user.
package tasks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Main runs a command line of hcs in this process, and returns its exit status.
type Main func(ctx context.Context, s *session.Session, args []string) int

type helper struct {
	s       *session.Session
	main    Main
	via     protocol.Via
	secrets *secrets
}

// Perform returns the JSON document that answers a task. Neither it nor the error contains a secret.
func Perform(ctx context.Context, s *session.Session, main Main, task protocol.Task) (json.RawMessage, error) {
	h := &helper{s: s, main: main, via: task.Via}
	var err error
	if h.secrets, err = loadSecrets(ctx, s); err != nil {
		return nil, err
	}
	var document json.RawMessage
	switch {
	case task.Query != nil && task.Query.Topic == protocol.TopicConfig: // has numbered placeholders instead
		if document, err = encode(h.readConfig(ctx)); err == nil {
			return document, nil
		}
	case task.Query != nil:
		document, err = h.query(ctx, *task.Query)
	case task.Plan != nil:
		document, err = encode(h.plan(ctx, *task.Plan))
	case task.Run != nil:
		document, err = encode(h.run(ctx, *task.Run))
	default:
		err = session.Fail(api.CodeUsage, "invalid task: it is empty")
	}
	if err != nil {
		return nil, session.Fail(session.Code(err), "%s", h.secrets.redactor.Text(err.Error()))
	}
	return h.secrets.redactor.JSON(document), nil
}

func encode[T any](document T, err error) (json.RawMessage, error) {
	if err != nil {
		return nil, err
	}
	return json.Marshal(document)
}

// runHere runs a command in this process, and returns its exit status.
func (h *helper) runHere(ctx context.Context, stdout, stderr io.Writer, args []string) int {
	s := *h.s
	s.In, s.Out, s.Err, s.Terminal, s.AnswerFrom = strings.NewReader(""), stdout, stderr, false, false
	return h.main(ctx, &s, args)
}

// runJSON runs a command with --json in this process, and decodes its output.
func runJSON[T any](ctx context.Context, h *helper, args ...string) (out T, warnings []string, err error) {
	var stdout, stderr bytes.Buffer
	if code := h.runHere(ctx, &stdout, &stderr, append([]string{"--json"}, args...)); code != api.CodeOK {
		if reported := protocol.ParseError(stderr.String()); reported != nil {
			return out, nil, reported
		}
		return out, nil, session.Fail(code, "%s", strings.TrimSpace(stderr.String()))
	}
	for text := range strings.SplitSeq(stderr.String(), "hcs: warning: ") {
		if text = strings.TrimSpace(text); text != "" {
			warnings = append(warnings, text)
		}
	}
	if err := json.Unmarshal(stdout.Bytes(), &out); err != nil {
		return out, nil, fmt.Errorf("cannot read the output of hcs %s: %w", args[0], err)
	}
	return out, warnings, nil
}

// readJSON is runJSON for a command whose warnings do not matter.
func readJSON[T any](ctx context.Context, h *helper, args ...string) (T, error) {
	out, _, err := runJSON[T](ctx, h, args...)
	return out, err
}

// get calls a route of a daemon, and closes the client.
func get[T any](ctx context.Context, daemon *ipc.Client, path string) (out T, err error) {
	defer daemon.Close()
	err = daemon.Call(ctx, http.MethodGet, path, nil, &out)
	return out, err
}
