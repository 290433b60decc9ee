package matrix

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// saveArtifacts replaces dir with the cell's timeline. Unless the cell passed without a note, it adds the evidence and
// each node's log, status and CIB.
func (r *rig) saveArtifacts(dir string) error {
	files := map[string]string{"timeline.txt": r.mergeTimeline()}
	var errs []error
	if r.result.err != nil || len(r.result.verdict) > 0 || len(r.result.notes) > 0 {
		r.mu.Lock()
		evidence, err := json.MarshalIndent(r.evidence, "", " ")
		r.mu.Unlock()
		files["evidence.json"], errs = string(evidence), append(errs, err)
		// What a broken node cannot provide is left out.
		for _, n := range r.lab.Nodes() {
			log, _ := n.ReadFile(r.stack.logFile)
			files[n.Name+".log"] = n.Console() + string(log)
			if log, err := n.ReadFile(databaseLog); err == nil {
				files[n.Name+".postgres.txt"] = string(log)
			}
		}
		for _, n := range r.listPowered() {
			files[n.Name+".status.txt"], _ = r.runScript(n, r.stack.cli+" status 2>&1", commandTimeout)
			files[n.Name+".cib.xml"], _ = r.runScript(n, "cibadmin -Q -l", commandTimeout)
		}
	}
	errs = append(errs, os.RemoveAll(dir), os.MkdirAll(dir, 0o755))
	for name, text := range files {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return errors.Join(errs...)
}

// mergeTimeline orders the test's steps, the agents' operations and the fence requests by their time of day.
func (r *rig) mergeTimeline() string {
	operations, _ := os.ReadFile(r.locateShared("operations")) // missing if no agent has run
	r.mu.Lock()
	lines := slices.Concat(r.timeline, strings.Split(strings.TrimSpace(string(operations)), "\n"))
	r.mu.Unlock()
	for _, e := range r.lab.Power.Events() {
		lines = append(lines, fmt.Sprintf("%s fence: %s %s by %s: %s",
			e.Asked.Format("15:04:05.000"), e.Verb, e.Target, e.By, e.Answer))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}
