package define

import (
	"bytes"
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/stonith"
)

// checkValues has the agents check the parameters that a change brings in, before it is written. What they refuse is an
// error, and with strict also that they cannot check something on this machine; with force both are warnings.
func checkValues(ctx context.Context, s *session.Session, c *agents.Catalogue, before, after *cibxml.Element, strict, force bool) error {
	refused, unsure, err := c.Changed(ctx, s, before, after)
	if err != nil {
		return err
	}
	var wrong []string
	for _, r := range refused {
		wrong = append(wrong, r.String())
	}
	for _, r := range unsure {
		if strict {
			wrong = append(wrong, r.String())
		} else {
			s.Warn("%s: %s", r.Resource, r)
		}
	}
	return refuse(s, wrong, force)
}

// askAgent has a fence agent check its parameters, as stonith_admin --validate does.
func askAgent(ctx context.Context, s *session.Session, agent string, params []build.Pair) error {
	args := []string{"--validate", "--agent", agent}
	for _, p := range params {
		if !strings.HasPrefix(p.Name, "pcmk_") {
			args = append(args, "--option", p.Name+"="+p.Value)
		}
	}
	var out bytes.Buffer
	code := stonith.Command.Run(ctx, &cli.Env{Name: "stonith_admin", Args: args, Stdin: s.In, Stdout: &out, Stderr: &out, Getenv: s.Getenv, Dirs: s.Dirs})
	if code != api.CodeOK {
		return session.Fail(api.CodeInvalidParam, "%s\n(--force creates the device anyway)", strings.TrimSpace(out.String()))
	}
	return nil
}

func refOf(e *cibxml.Element) agent.Ref {
	return agent.Ref{Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type")}
}
