// Package clusterfile reads cluster.toml, the file in which a person describes a cluster.
//
// Parse reports all problems at once, each one with file, line and key. Every section has a reader, which gets a Section.
// The Section knows the lines of its keys, and finds the keys that no reader has asked for.
package clusterfile

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"github.com/holdfast-ha/holdfast/internal/charset"
)

// File is a cluster file that has no errors.
type File struct {
	// Text is what was read.
	Text    string
	Cluster Cluster
	Totem   Totem
	Nodes   []Node // by ascending id
	Quorum  Quorum
	Logging Logging
	Fencing Fencing
	System  System
	Metrics Metrics
	// HealthCheck is for load balancers.
	HealthCheck HealthCheck
	CPG         CPG
	// Web is the web interface.
	Web Web
	// Grace is how long any node may be silent after the token: stall_grace, or its default for this file. It is not in
	// Totem, of which nodes of different versions compare a digest.
	Grace time.Duration
	// Rest contains the sections that corosyncd does not use, such as resource and stonith. The readers for the CRM's
	// sections start from it, and add to the same list of problems.
	Rest *Section
	// Ignored lists keys that are accepted because Corosync has them, but that have no effect here.
	Ignored []Ignored
}

// Ignored is a key without effect.
type Ignored struct {
	Line int
	Key  string
	Why  string
}

// Own are the top-level sections that do not become part of the CIB. Their settings exist only in the cluster file.
var Own = []string{"cluster", "totem", "quorum", "logging", "fencing", "system", "throttle", "detector", "vitals", "monitor", "supervise", "metrics",
	"health_check", "cpg", "web"}

// restSections are the top-level keys that belong to the CRM.
var restSections = []string{
	"properties", "resource_defaults", "op_defaults", "resource", "group", "database", "stonith", "fencing_level", "constraint",
	"bundle", "remote_node", "tag", "alert", "acl", "xml", "throttle", "detector", "vitals", "monitor", "supervise",
}

// Parse reads a cluster file. name is the file name for problems. The error has the type Problems, except when the text is
// not valid TOML; then it is the one syntax error. The functions in more read the sections in File.Rest. Their problems are
// reported together with the others.
func Parse(name string, text []byte, more ...func(*File)) (*File, error) {
	plain := charset.Decode(string(text))
	if err := checkLimits(name, plain); err != nil {
		return nil, err
	}
	var tree map[string]any
	if _, err := toml.Decode(plain, &tree); err != nil {
		return nil, syntax(name, plain, err)
	}
	doc := &document{name: name, lines: locate(plain)}
	root := doc.section("", tree)
	f := &File{Text: string(text), Rest: root}
	if len(plain) == len(text) { // others read its lines too
		f.Text = plain
	}
	f.Cluster = readCluster(root)
	f.Nodes = readNodes(root)
	totem := root.Table("totem")
	f.Totem = readTotem(totem, f.Nodes)
	f.Quorum = readQuorum(root, f.Nodes)
	f.Logging = readLogging(root)
	f.Fencing = readFencing(root, f.Totem)
	f.Grace = readGrace(totem, f)
	f.System = readSystem(root)
	f.Metrics = readMetrics(root, f.Cluster)
	f.HealthCheck = readHealthCheck(root, f.Cluster, f.Metrics)
	f.CPG = readCPG(root, f.Cluster)
	f.Web = readWeb(root, f)
	for _, key := range restSections {
		root.use(key)
	}
	root.Done()
	for _, read := range more {
		read(f)
	}
	f.Ignored = doc.ignored
	slices.SortStableFunc(f.Ignored, func(a, b Ignored) int { return a.Line - b.Line })
	if err := doc.err(); err != nil {
		return nil, err
	}
	return f, nil
}

func syntax(name, text string, err error) error {
	var pe toml.ParseError
	if !errors.As(err, &pe) {
		return Problems{{File: name, Message: err.Error()}}
	}
	p := Problem{File: name, Line: pe.Position.Line, Key: pe.LastKey, Message: "syntax: " + pe.Message}
	if ofAnotherStack(text) {
		p.Message += "\nThis is a configuration of Pacemaker or Corosync. Make a cluster file of it: hcs cluster import " + name
	}
	return Problems{p}
}

// ofAnotherStack recognises a CIB, a corosync.conf and what crmsh shows.
func ofAnotherStack(text string) bool {
	text = "\n" + strings.TrimSpace(text)
	return strings.HasPrefix(text, "\n<") || strings.Contains(text, "\ntotem {") || strings.Contains(text, "\nprimitive ")
}

// Node returns the node with that name, nil when there is none.
func (f *File) Node(name string) *Node {
	for i := range f.Nodes {
		if f.Nodes[i].Name == name {
			return &f.Nodes[i]
		}
	}
	return nil
}
