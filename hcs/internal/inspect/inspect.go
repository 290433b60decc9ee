// Package inspect holds the verbs of hcs that examine agents and the CIB through the drop-in commands.
package inspect

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/tools/cli"
	"github.com/holdfast-ha/holdfast/tools/mon"
	"github.com/holdfast-ha/holdfast/tools/resource"
	"github.com/holdfast-ha/holdfast/tools/verify"
)

// run runs a drop-in command in this process, on the CIB that hcs works on, and returns its exit status.
func run(ctx context.Context, s *session.Session, c cli.Command, stdout, stderr io.Writer, args ...string) int {
	getenv := func(name string) string {
		switch name {
		case "CIB_file":
			return s.CIBFile
		case "CIB_shadow":
			return ""
		}
		return s.Getenv(name)
	}
	return c.Run(ctx, &cli.Env{Name: c.Name, Args: args, Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr,
		Getenv: getenv, Dirs: s.Dirs})
}

// output is run for a command whose stderr is its error.
func output(ctx context.Context, s *session.Session, c cli.Command, args ...string) (string, error) {
	var stdout, stderr strings.Builder
	if code := run(ctx, s, c, &stdout, &stderr, args...); code != api.CodeOK {
		return "", session.Fail(code, "%s", strings.TrimSpace(stderr.String()+stdout.String()))
	}
	return stdout.String(), nil
}

// Standards is "resource standards".
func Standards(s *session.Session) *cobra.Command {
	return list(s, "standards", "List the agent standards (classes) that this machine supports", "--list-standards")
}

// Providers is "resource providers".
func Providers(s *session.Session) *cobra.Command {
	return list(s, "providers", "List the providers of the OCF agents on this machine", "--list-ocf-providers")
}

func list(s *session.Session, use, short, option string) *cobra.Command {
	return verb.New(verb.Verb{Use: use, Short: short, Run: func(ctx context.Context, _ []string) error {
		text, err := output(ctx, s, resource.Command, option)
		if err != nil {
			return err
		}
		// Fence agents belong to hcs stonith.
		names := slices.DeleteFunc(append([]string{}, strings.Fields(text)...),
			func(n string) bool { return n == "stonith" })
		slices.Sort(names)
		if s.JSON {
			return s.PrintJSON(names)
		}
		for _, name := range names {
			s.Say("%s", name)
		}
		return nil
	}})
}

// StatusXML is "status xml".
func StatusXML(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "xml", Short: "Print the state of the cluster in the XML format of crm_mon",
		Run: func(ctx context.Context, _ []string) error {
			if _, err := s.Document(ctx); err != nil { // crm_mon would report this in XML
				return err
			}
			text, err := output(ctx, s, mon.Command, "--one-shot", "--inactive", "--output-as=xml")
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(map[string]string{"xml": text})
			}
			_, err = fmt.Fprint(s.Out, text)
			return err
		},
	})
}

// verdict is what cluster verify prints with --json.
type verdict struct {
	Valid    bool     `json:"valid"`
	Findings []string `json:"findings"`
}

// Verify is "cluster verify".
func Verify(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "verify", Short: "Check the configuration against its schema and for errors",
		Long: `The checks are those of crm_verify, and of the fencing levels. The exit status is 0 if the
configuration is valid. With --cib FILE that file is checked.`,
		Flags: func(f *pflag.FlagSet) { verb.Accept(f, "full") },
		Run: func(ctx context.Context, _ []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			args := []string{"--verbose", "--live-check"}
			if s.CIBFile != "" {
				args[1] = "--xml-file=" + s.CIBFile
			}
			var said strings.Builder
			code := run(ctx, s, verify.Command, &said, &said, args...)
			v := verdict{Findings: checkLevels(doc.Child("configuration"))}
			if len(v.Findings) > 0 && code == api.CodeOK {
				code = api.CodeConfig
			}
			for line := range strings.Lines(said.String()) {
				v.Findings = append(v.Findings, strings.TrimSpace(line))
			}
			v.Valid = code == api.CodeOK
			for _, line := range v.Findings {
				s.Say("%s", line)
			}
			if s.JSON {
				if err := s.PrintJSON(v); err != nil {
					return err
				}
			}
			if !v.Valid {
				return session.Fail(code, "the configuration is invalid")
			}
			s.Say("The configuration is valid.")
			return nil
		},
	})
}

// checkLevels finds fencing levels that name a missing device or node.
func checkLevels(conf *cibxml.Element) []string {
	findings, config := []string{}, effective.NewUndated(conf)
	for level := range conf.Child("fencing-topology").Tags("fencing-level") {
		for id := range strings.SplitSeq(level.Get("devices"), ",") {
			if id = strings.TrimSpace(id); id != "watchdog" && !config.Resource(id).IsFenceDevice() {
				findings = append(findings,
					fmt.Sprintf("error: fencing level %s: there is no fence device %s", level.ID(), id))
			}
		}
		if node := level.Get("target"); node != "" && len(edit.Nodes(conf)) > 0 {
			if _, err := edit.Node(conf, node); err != nil {
				findings = append(findings,
					fmt.Sprintf("error: fencing level %s: there is no node %s", level.ID(), node))
			}
		}
	}
	return findings
}
