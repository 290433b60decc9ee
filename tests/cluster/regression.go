package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// encode returns a history as a paragraph of testdata/regressions.txt.
func (h *history) encode(name string) string {
	lines := []string{fmt.Sprintf("%d %q", h.seed, name)}
	for _, e := range h.events {
		lines = append(lines,
			fmt.Sprintf("%s %s %d %d %d %d %q", e.at, e.last, e.node, e.rsc, e.remote, e.with, e.kind))
	}
	return strings.Join(lines, "\n")
}

// decodeHistory reads such a paragraph.
func decodeHistory(text string) (name string, h history, err error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if _, err := fmt.Sscanf(lines[0], "%d %q", &h.seed, &name); err != nil {
		return "", h, fmt.Errorf("invalid header %q: %w", lines[0], err)
	}
	for i, line := range lines[1:] {
		e, err := decodeEvent(line)
		if err != nil {
			return "", h, fmt.Errorf("invalid event %q: %w", line, err)
		}
		e.number = i
		h.events = append(h.events, e)
	}
	return name, h, nil
}

func decodeEvent(line string) (e event, err error) {
	var at, last string
	if _, err = fmt.Sscanf(line, "%s %s %d %d %d %d %q", &at, &last, &e.node, &e.rsc, &e.remote, &e.with,
		&e.kind); err != nil {
		return e, err
	}
	if !slices.ContainsFunc(listKinds(), func(k faultKind) bool { return k.kind == e.kind }) {
		return e, fmt.Errorf("unknown kind %q", e.kind)
	}
	if e.at, err = time.ParseDuration(at); err == nil {
		e.last, err = time.ParseDuration(last)
	}
	return e, err
}
