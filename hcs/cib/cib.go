// Package cib is the command "cib": the configuration in Pacemaker's XML.
package cib

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/apply"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/textfile"
)

// sections are the scopes that a command can be restricted to.
var sections = []string{"configuration", "crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults", "acls", "tags", "fencing-topology", "alerts", "status"}

// Command is "cib".
func Command(s *session.Session) *cobra.Command {
	return verb.Noun("cib", "Read and change the configuration as Pacemaker's XML", "cibadmin does the same with other options.",
		query(s),
		change(s, "create", "Add XML to a section", cib.OpCreate), change(s, "modify", "Merge XML into the CIB", cib.OpModify),
		change(s, "replace", "Replace an element or a section with XML",
			cib.OpReplace), change(s, "delete", "Remove elements, given as XML or by an XPath", cib.OpDelete),
		simple(s, "upgrade", "Upgrade the configuration to the newest schema", cib.OpUpgrade),
		simple(s, "bump", "Increment the configuration's epoch without changing anything else", cib.OpBump),
		push(s))
}

// scope are the options that say what a command works on.
type scope struct{ section, xpath string }

func (c *scope) flags(f *pflag.FlagSet) {
	f.StringVar(&c.section, "section", "", "only this `section`: "+strings.Join(sections, ", "))
	f.StringVar(&c.xpath, "xpath", "", "only the elements that match this XPath `expression`")
}

func (c *scope) check() error {
	if c.section == "" {
		return nil
	}
	for _, s := range sections {
		if s == c.section {
			return nil
		}
	}
	return session.Fail(api.CodeUsage, "unknown section %q; use one of %s", c.section, strings.Join(sections, ", "))
}

// completeSection suggests sections.
func completeSection(c *cobra.Command) *cobra.Command {
	// An error means that the option does not exist, which is a mistake of the programmer.
	if err := c.RegisterFlagCompletionFunc("section", cobra.FixedCompletions(sections, cobra.ShellCompDirectiveNoFileComp)); err != nil {
		panic(err)
	}
	return c
}

func query(s *session.Session) *cobra.Command {
	var c scope
	var bare, local, whole bool
	return completeSection(verb.New(verb.Verb{
		Use: "query [FILE]", Short: "Print the CIB or a part of it", Min: 0, Max: 1, Named: []string{"scope"},
		Long: "With FILE the CIB is written there. hcs --cib FILE works on that file, and hcs cib push FILE loads it into the cluster.",
		Flags: func(f *pflag.FlagSet) {
			c.flags(f)
			f.StringVar(&c.section, "scope", "", "same as --section, for pcs compatibility")
			f.BoolVar(&whole, "config", false, "same as --section configuration, for pcs compatibility")
			f.Lookup("scope").Hidden, f.Lookup("config").Hidden = true, true
			f.BoolVar(&bare, "no-children", false, "only the elements themselves, without their children")
			f.BoolVar(&local, "local", false, "print this node's copy, even if there is no DC")
		},
		Run: func(ctx context.Context, args []string) error {
			if whole {
				c.section = "configuration"
			}
			if err := c.check(); err != nil {
				return err
			}
			reply, err := s.CIB(ctx, api.CIBRequest{Op: string(cib.OpQuery), Section: c.section, XPath: c.xpath, NoChildren: bare, Local: local})
			if err != nil {
				return err
			}
			if len(args) == 1 {
				if err := atomicfile.Write(args[0], []byte(reply.XML), 0o600); err != nil { // there are passwords in it
					return session.Fail(api.CodeCantCreate, "%v", err)
				}
				s.Say("Wrote %s.", args[0])
				return nil
			}
			if s.JSON {
				return s.PrintJSON(map[string]string{"version": reply.Version, "xml": reply.XML})
			}
			fmt.Fprint(s.Out, reply.XML)
			return nil
		},
	}))
}

// input reads XML from an operand, or with - from standard input.
func input(s *session.Session, args []string) (string, error) {
	if len(args) == 0 {
		return "", nil
	}
	text := args[0]
	if text == "-" {
		raw, err := io.ReadAll(io.LimitReader(s.In, cibxml.MaxSize+1)) // so that the parser refuses what is too long
		if err != nil {
			return "", err
		}
		text = string(raw)
	} else if raw, ok := strings.CutPrefix(text, "@"); ok {
		var err error
		if text, err = textfile.Read(raw, cibxml.MaxSize); err != nil {
			return "", session.Fail(api.CodeNoInput, "%v", err)
		}
	}
	e, err := cibxml.Parse(text)
	if err != nil {
		return "", session.Fail(api.CodeBadData, "invalid XML: %v", err)
	}
	return e.Compact(), nil // in UTF-8, whatever it was
}

func change(s *session.Session, name, short string, op cib.Op) *cobra.Command {
	var c scope
	var all, create bool
	return completeSection(verb.New(verb.Verb{
		Use: name + " [XML|@FILE|-]", Short: short, Min: 0, Max: 1,
		Long: "The XML is the operand itself, a file (@FILE) or standard input (-).",
		Flags: func(f *pflag.FlagSet) {
			c.flags(f)
			if op == cib.OpModify {
				f.BoolVar(&create, "allow-create", false, "create the element if it does not exist")
			}
			if op != cib.OpCreate {
				f.BoolVar(&all, "all", false, "with --xpath: every match, not only the first")
			}
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if err := c.check(); err != nil {
				return err
			}
			text, err := input(s, args)
			if err != nil {
				return err
			}
			if text == "" && (op != cib.OpDelete || c.xpath == "") {
				return session.Fail(api.CodeUsage, "there is no XML; usage: hcs cib %s XML|@FILE|-", name)
			}
			return perform(ctx, s, api.CIBRequest{Op: string(op), Section: c.section, XPath: c.xpath, Input: text, All: all, AllowCreate: create})
		},
	}))
}

func simple(s *session.Session, name, short string, op cib.Op) *cobra.Command {
	return verb.New(verb.Verb{Use: name, Short: short, Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error { return perform(ctx, s, api.CIBRequest{Op: string(op)}) }})
}

func perform(ctx context.Context, s *session.Session, req api.CIBRequest) error {
	before, err := s.Document(ctx)
	if err != nil {
		return err
	}
	reply, err := s.CIB(ctx, req)
	if err != nil {
		return err
	}
	after, err := s.Document(ctx)
	if err != nil {
		return err
	}
	if err := s.WaitFor(ctx, &session.Edited{Before: before, After: after, Version: reply.Version}); err != nil {
		return err
	}
	changes := append([]outline.Change{}, outline.Diff(before.Child("configuration"), after.Child("configuration"))...)
	if s.JSON {
		return s.PrintJSON(session.Changed{Version: reply.Version, Changes: changes})
	}
	if reply.Note != "" {
		s.Say("%s", reply.Note)
	}
	if reply.Version == cib.VersionOf(before).String() {
		s.Say("Nothing to change.")
	}
	apply.Changes(s, changes)
	s.Say("The CIB is version %s.", reply.Version)
	return nil
}

func push(s *session.Session) *cobra.Command {
	var force, whole bool
	var original, section string
	return verb.New(verb.Verb{
		Use: "push FILE", Short: "Replace the configuration with that of a CIB file",
		Min: 1, Max: 1, Named: []string{"diff-against", "scope"},
		Long: `FILE is a CIB in XML, as hcs cib query prints it. The command shows what changes and asks first. The
status section of the file is not used. If the configuration has changed since FILE was written, nothing is replaced
and the exit status is 103. With --diff-against, such concurrent changes are kept.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "also overwrite changes that others have made since FILE was written")
			f.StringVar(&original, "diff-against", "",
				"apply only the differences between the file `ORIGINAL` and FILE")
			f.StringVar(&section, "scope", "", "only replace this `section`")
			f.BoolVar(&whole, "config", false, "accepted for pcs compatibility; the status section is always left out")
			f.Lookup("config").Hidden = true
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if original != "" && section != "" {
				return session.Fail(api.CodeUsage, "--diff-against and --scope are mutually exclusive")
			}
			text, doc, err := read(args[0])
			if err != nil {
				return err
			}
			live, err := s.Document(ctx)
			if err != nil {
				return err
			}
			from, now := cib.MadeFrom(text, doc), cib.VersionOf(live)
			receipt := receiptFor(s, args[0], doc)
			stale, agentsWrote := outdated(doc, from, live), false
			if last, pushedBefore := receipt.load(); stale && pushedBefore {
				from, stale, agentsWrote = last, !last.SameConfiguration(now), true // perhaps before that push
			}
			if stale && onlyAgentStateChanged(ctx, s, from, live) {
				stale, agentsWrote = false, true
			}
			if stale && !force && original == "" {
				return session.Fail(api.CodeOld, "somebody else changed the configuration since %s was exported: "+
					"it was version %v, and is now %v. Nothing was replaced.\nRedo your change in a fresh export "+
					"(hcs cib query FILE), or overwrite their change with --force.", args[0], from, now)
			}
			conf, err := pushed(live.Child("configuration"), doc, args[0], original, section)
			if err != nil {
				return err
			}
			if agentsWrote {
				conf = cib.WithAgentState(conf, live.Child("configuration"))
			}
			changes := outline.Diff(live.Child("configuration"), conf)
			if len(changes) > 0 && !s.JSON {
				apply.Changes(s, changes)
			}
			if len(changes) > 0 {
				if err := s.Confirm("Replace the configuration?"); err != nil {
					return err
				}
			}
			version, err := s.ReplaceAt(ctx, "Replaced the configuration.", live, conf)
			if whole := original == "" && section == ""; version != "" && (!stale || whole) {
				receipt.save(version)
			}
			return err
		},
	})
}

func read(path string) (text string, doc *cibxml.Element, err error) {
	if text, err = textfile.Read(path, cibxml.MaxSize); err != nil {
		return "", nil, session.Fail(api.CodeNoInput, "%v", err)
	}
	if doc, err = cibxml.Parse(text); err != nil {
		return "", nil, session.Fail(api.CodeBadData, "%s: %v", path, err)
	}
	return text, doc, nil
}

// pushed is the configuration that a file makes of the present one.
func pushed(now, doc *cibxml.Element, path, original, section string) (*cibxml.Element, error) {
	if section != "" && section != "configuration" {
		part := doc
		if doc.IsTag("cib") {
			part = doc.Child("configuration").Child(section)
		}
		if part == nil || !part.IsTag(section) || section == "status" {
			return nil, session.Fail(api.CodeBadData, "%s has no <%s> for the configuration", path, section)
		}
		return now.WithChild(now.Child(section), part), nil
	}
	conf := doc.Child("configuration")
	if doc.IsTag("configuration") {
		conf = doc
	}
	if conf == nil {
		return nil, session.Fail(api.CodeBadData, "%s has no <configuration>", path)
	}
	if original == "" {
		return conf, nil
	}
	_, was, err := read(original)
	if err != nil {
		return nil, err
	}
	if was = was.Child("configuration"); was == nil {
		return nil, session.Fail(api.CodeBadData, "%s has no <configuration>", original)
	}
	return merge.Undo(now, conf, was), nil
}

// lastWritten is the attribute in which a cluster notes the time of its last change.
const lastWritten = "cib-last-written"

// outdated reports whether the cluster's configuration has changed since a file was made from it. A file that no cluster has
// written, or whose version was raised by hand, is what its author wants, as it is for cibadmin --replace.
func outdated(doc *cibxml.Element, from cib.Version, live *cibxml.Element) bool {
	now := cib.VersionOf(live)
	if doc.Get(lastWritten) == "" || now.SameConfiguration(from) && doc.Get(lastWritten) == live.Get(lastWritten) {
		return false
	}
	from.NumUpdates, now.NumUpdates = 0, 0
	return from.Compare(now) <= 0
}
