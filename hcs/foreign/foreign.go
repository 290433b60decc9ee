// Package foreign reads the configuration of another cluster stack: of Corosync and Pacemaker, or of cman and rgmanager.
package foreign

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/cmanconf"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/clusterfile/crmshell"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/clusterfile/pasted"
	"github.com/holdfast-ha/holdfast/hcs/apply"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Bounds of import.
const (
	maxConf       = 1 << 20
	lookupTimeout = 10 * time.Second // for all names of a file
)

// Imported is a cluster file that describes the other cluster, and what became of each of its options.
type Imported struct {
	Text    string                `json:"text,omitempty"`
	File    string                `json:"file,omitempty"`
	Options []corosyncconf.Option `json:"options"`
	// Notes say what was chosen, left out or has to be filled in.
	Notes []string `json:"notes,omitempty"`
	// CIB is the configuration, and the state if it had one, in the newest schema; Read is the same as it was. Both are nil when
	// there was none.
	CIB  *cibxml.Element `json:"-"`
	Read *cibxml.Element `json:"-"`
}

// Text is a file that has been read.
type Text struct{ Path, Text string }

// sources is what the files have said.
type sources struct {
	conf, confPath string           // corosync.conf
	doc            *cibxml.Element  // the CIB
	original       *cibxml.Element  // the same in its own schema
	cman           *cmanconf.Result // cluster.conf, which has the nodes, and without Pacemaker everything
	beside         *cibxml.Element  // what crmsh shows, in the text of corosync.conf; a CIB of its own counts more
	notes          []string
}

// Import reads the files, or folders and archives that have them, and writes the cluster file's text.
func Import(ctx context.Context, paths []string) (*Imported, error) {
	var texts []Text
	var notes []string
	for _, path := range paths {
		found, said, err := open(path)
		if err != nil {
			return nil, session.Fail(api.CodeNoInput, "%v", err)
		}
		texts, notes = append(texts, found...), append(notes, said...)
	}
	result, err := Convert(ctx, texts)
	if err == nil {
		result.Notes = append(notes, result.Notes...)
	}
	return result, err
}

// Convert is Import for files that have been read.
func Convert(ctx context.Context, texts []Text) (*Imported, error) {
	var src sources
	var paths []string
	for _, t := range texts {
		paths = append(paths, t.Path)
		if err := src.read(ctx, t.Path, t.Text); err != nil {
			return nil, err
		}
	}
	if src.doc == nil && src.cman == nil {
		src.doc = src.beside
	}
	if src.cman != nil && (src.confPath != "" || src.doc != nil && len(cib.Section(src.cman.CIB, "resources").Children) > 0) {
		return nil, session.Fail(api.CodeUsage, "this cluster.conf describes the whole cluster; import it alone")
	}
	result := &Imported{Options: []corosyncconf.Option{}}
	text := ""
	switch {
	case src.cman != nil:
		text, result.Options = src.cman.Membership, src.cman.Options
		if src.doc == nil { // else cman only had the nodes, and Pacemaker the rest
			src.doc = src.cman.CIB
		}
	case src.confPath != "":
		r, err := corosyncconf.Convert(corosyncconf.Source{Name: src.confPath, Text: src.conf, Names: nodeNames(src.doc),
			Cluster: cib.Option(src.doc.Child("configuration").Child("crm_config"), "cluster-name"), Lookup: lookup(ctx)})
		if err != nil && !strings.Contains(src.conf, "totem") && !strings.Contains(src.conf, "nodelist") {
			return nil, session.Fail(api.CodeBadData, "cannot import %s: it is not a corosync.conf, a CIB, a "+
				"cluster.conf or the output of \"crm configure show\"", src.confPath)
		}
		if err != nil {
			return nil, session.Fail(api.CodeConfig, "%v\nNothing was written.", err)
		}
		text, result.Options = r.Text, r.Options
	case len(nodeNames(src.doc)) == 0 && len(cib.Section(src.doc, "resources").Children) == 0:
		return nil, session.Fail(api.CodeConfig, "%s has no node. Import it together with corosync.conf.", paths[0])
	}
	if src.doc != nil {
		var err error
		if text, result.Notes, err = apply.Written(text, src.doc.Child("configuration")); err != nil {
			return nil, err
		}
		result.Notes = append(result.Notes, masked(src.doc.Child("configuration"))...)
	}
	result.Notes = append(result.Notes, src.notes...)
	if corosyncconf.Sample([]byte(src.conf)) {
		result.Notes = append(result.Notes, fmt.Sprintf("%s may be a package's example file: its nodes have only "+
			"local addresses. Check that it is the right file.", src.confPath))
	}
	text, addresses, names := export.LeaveBlank(text)
	if addresses > 0 {
		result.Notes = append(result.Notes, fmt.Sprintf("Some addresses are missing from the files. Fill in "+
			"[[node]] links of %s.", render.Plural(addresses, "node", "nodes")))
	}
	if names > 0 {
		note := fmt.Sprintf("Some node names are missing from the file. Fill in [[node]] name of %s.",
			render.Plural(names, "node", "nodes"))
		if src.doc == nil {
			note += " Or import the CIB too, which has the names."
		}
		result.Notes = append(result.Notes, note)
	}
	result.CIB, result.Read = src.doc, cmp.Or(src.original, src.doc)
	result.Text = "# Imported from " + strings.Join(paths, " and ") + " by hcs cluster import.\n" + text
	return result, nil
}

// prompts are the lines of a terminal or a script from which somebody has copied a file: the command that printed or wrote it, and
// the next prompt or the end of the here-document.
var prompts = regexp.MustCompile(`(?m)^(?:\[[^\]\n]+\][#$]|[\w.-]+@[\w.-]+:\S*[#$]|[\w.-]+:~ #|[#$] (?:sudo |cat |cibadmin |pcs |crm )|(?:sudo )?(?:cat|tee) .*<<|EOF$).*$`)

// read finds out what a file is, and reads it.
func (s *sources) read(ctx context.Context, path, text string) error {
	text = pasted.Lines(text)
	shell := crmshell.Like(text)
	if !shell { // which knows its own prompts
		text = prompts.ReplaceAllString(text, "")
	}
	if strings.TrimSpace(text) == "" {
		return session.Fail(api.CodeBadData, "%s is empty", path)
	}
	if !shell {
		if xml, rest := split(text); xml != "" {
			if err := s.readXML(ctx, path, xml); err != nil || !sections.MatchString(rest) {
				return err
			}
			text = rest // which has a corosync.conf
		}
	}
	conf := sections.MatchString(text)
	doc, notes, err := objects(path, text)
	switch {
	case doc == nil && err == nil:
	case conf && err != nil:
		s.notes = append(s.notes, fmt.Sprintf("Cannot read the crmsh configuration in %s: %v.", path, err))
	case conf:
		s.beside = doc
	case s.doc != nil:
		return tooMany(path)
	case err != nil:
		return session.Fail(api.CodeConfig, "%v\nNothing was written.", err)
	default:
		s.doc, s.notes = doc, append(s.notes, notes...)
		return nil
	}
	switch {
	case !conf && strings.HasPrefix(strings.TrimSpace(text), "<"):
		return s.readXML(ctx, path, text)
	case strings.HasPrefix(text, "Cluster Name:"):
		return session.Fail(api.CodeBadData, "%s is the output of \"pcs config\", which is incomplete. Import the "+
			"full output of \"cibadmin --query\".", path)
	case s.confPath != "":
		return tooMany(path)
	case corosyncconf.Ours([]byte(text)):
		return session.Fail(api.CodeBadData, "%s lists only the nodes: Holdfast generated it for other programs. "+
			"Use that cluster's cluster.toml instead.", path)
	case len(text) > maxConf:
		return session.Fail(api.CodeBadData, "%s is too large for a corosync.conf: the limit is %d MB",
			path, maxConf>>20)
	}
	s.conf, s.confPath = text, path
	return nil
}

func tooMany(path string) error {
	return session.Fail(api.CodeUsage, "%s: only one corosync.conf and one CIB can be imported", path)
}

func (s *sources) readXML(ctx context.Context, path, text string) error {
	text, note := mended(text)
	doc, err := cibxml.Parse(text)
	if note != "" {
		s.notes = append(s.notes, note)
	}
	line := cut(text)
	switch {
	case line > 0:
		return session.Fail(api.CodeBadData, "%s:%d: Part of the file is omitted here; import the whole file",
			path, line)
	case err != nil:
		return session.Fail(api.CodeBadData, "%s: %v", path, err)
	case doc.Name == "cluster" && s.cman != nil:
		return session.Fail(api.CodeUsage, "%s: only one cluster.conf can be imported", path)
	case doc.Name == "cluster":
		if s.cman, err = cmanconf.Convert(cmanconf.Source{Name: path, Text: text, Lookup: lookup(ctx)}); err != nil {
			return session.Fail(api.CodeConfig, "%v\nNothing was written.", err)
		}
	case s.doc != nil:
		return tooMany(path)
	default:
		s.original = doc
		if s.doc, err = newest(path, text, doc); err == nil {
			s.notes = append(s.notes, obsolete(path, text, doc, s.doc)...)
		}
	}
	return err
}

// nodeNames are the names of a CIB's nodes by id.
func nodeNames(doc *cibxml.Element) map[string]string {
	names := map[string]string{}
	if doc != nil {
		for _, n := range export.Members(doc.Child("configuration")) {
			names[n.ID()] = n.Get("uname")
		}
	}
	return names
}

// lookup finds the addresses of a host. Where no name server answers, a large cluster takes no longer than a small one.
func lookup(ctx context.Context) func(host string) ([]netip.Addr, error) {
	until := time.Now().Add(lookupTimeout)
	return func(host string) ([]netip.Addr, error) {
		ctx, cancel := context.WithDeadline(ctx, until)
		defer cancel()
		return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	}
}
