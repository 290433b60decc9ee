package notify

import (
	"context"
	"log/slog"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/alert"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
)

// failures counts the log's warnings about agents that have run and failed.
type failures struct {
	slog.Handler
	count *int
}

func (failures) Enabled(context.Context, slog.Level) bool { return true }

func (f failures) Handle(_ context.Context, r slog.Record) error {
	if r.Message == "an alert agent failed" {
		*f.count++
	}
	return nil
}

func TestTell_QueuesABurst(t *testing.T) {
	programs, err := ocfexec.New(ocfexec.Options{})
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- programs.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
	var workers []func(context.Context)
	ran, dropped := 0, 0
	agents := NewAgents(Config{Programs: programs, Log: slog.New(failures{slog.DiscardHandler, &ran}),
		Spawn: func(task func(context.Context)) { workers = append(workers, task) }}, func() { dropped++ })
	agents.Configure(cibxml.New("configuration").Append(cibxml.New("alerts").
		Append(cibxml.New("alert", "id", "mail", "path", "/bin/false"))))
	const burst = 2 * maxAgents
	for range burst {
		agents.Tell(alert.Event{Kind: alert.Resource, Task: "stop", Resource: "web"})
	}
	for _, work := range workers {
		work(t.Context())
	}
	if ran != burst || dropped != 0 || len(workers) != maxAgents {
		t.Errorf("%d of %d agents ran in %d workers, and %d alerts were dropped", ran, burst, len(workers), dropped)
	}
}
