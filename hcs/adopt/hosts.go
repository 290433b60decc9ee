package adopt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/adopt/internal/host"
	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// hostTimeout bounds the survey of another node.
const hostTimeout = 30 * time.Second

// uncheckedHosts is the finding for nodes whose files could not be examined.
func uncheckedHosts(subject, why string) survey.Finding {
	return survey.Finding{Subject: subject, Advice: "run hcs cluster adopt --check there",
		Text: "the environment files, systemd units and packages were not checked: " + why}
}

// surveyHosts adds to the report what each node has outside the CIB.
func surveyHosts(ctx context.Context, s *session.Session, r reach, doc *cibxml.Element, report *survey.Report) error {
	self, err := ask(ctx, s, "", "crm_node", "--name")
	if err != nil {
		return err
	}
	findings, failures := make([]host.Findings, len(report.Nodes)), make([]error, len(report.Nodes))
	var surveys sync.WaitGroup
	for i, node := range report.Nodes {
		if node == strings.TrimSpace(self) {
			surveys.Go(func() { findings[i] = host.Survey(ctx, "/", effective.New(doc, s.Now())) })
		} else {
			surveys.Go(func() { findings[i], failures[i] = r.surveyHost(ctx, node) })
		}
	}
	surveys.Wait()
	byNode := map[string]host.Findings{}
	for i, node := range report.Nodes {
		if byNode[node] = findings[i]; failures[i] != nil {
			report.ByHand = append(report.ByHand, uncheckedHosts(node, failures[i].Error()))
		}
	}
	host.Merge(report, byNode)
	return nil
}

// surveyHost has another node run printHostSurvey.
func (r reach) surveyHost(ctx context.Context, node string) (findings host.Findings, err error) {
	if r.byHand {
		return findings, errors.New("--by-hand uses no ssh")
	}
	ctx, cancel := context.WithTimeout(ctx, hostTimeout)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, r.ssh, "--", "root@"+node, "hcs cluster adopt --survey-host")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // without a terminal, ssh fails instead of prompting
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	out, err := cmd.Output()
	if err == nil {
		// A login script may have printed something first.
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		err = json.Unmarshal([]byte(lines[len(lines)-1]), &findings)
	}
	if err != nil {
		detail := strings.Join(strings.Fields(err.Error()+" "+stderr.String()), " ")
		return findings, fmt.Errorf("%s root@%s failed: %s", r.ssh, node, strings.TrimSuffix(detail, "."))
	}
	return findings, nil
}

// printHostSurvey prints the findings of this node as one line of JSON.
func printHostSurvey(ctx context.Context, s *session.Session) error {
	doc, err := pacemaker{s}.document(ctx)
	if err != nil {
		return err
	}
	return json.NewEncoder(s.Out).Encode(host.Survey(ctx, "/", effective.New(doc, s.Now())))
}
