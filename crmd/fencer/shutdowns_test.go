package fencer

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

type shutdowns struct{ leftActive, unseen string }

func (s shutdowns) ListLeftActive() []string { return strings.Fields(s.leftActive) }
func (s shutdowns) ListUnseen() []string     { return strings.Fields(s.unseen) }

func TestLeftActive_HasUnseenNodesFromMaintenanceUntilTheyReturn(t *testing.T) {
	const (
		cluster = `<crm_config><cluster_property_set id="s">
			<nvpair id="p" name="maintenance-mode" value="true"/></cluster_property_set></crm_config>`
		node = `<nodes><node id="2" uname="n2"><instance_attributes id="a">
			<nvpair id="m" name="maintenance" value="on"/></instance_attributes></node></nodes>`
	)
	var absent absences
	for i, step := range []struct{ config, unseen, want string }{
		{"", "n2 n3", ""}, {node, "n2 n3", "n2"}, {cluster, "n2 n3", "n2 n3"}, {"", "n2 n3", "n2 n3"}, {"", "n3", "n3"},
	} {
		doc, err := cibxml.Parse("<cib><configuration>" + step.config + "</configuration></cib>")
		if err != nil {
			t.Fatal(err)
		}
		got := absent.update(shutdowns{unseen: step.unseen}, effective.NewUndated(doc))
		if !slices.Equal(got, strings.Fields(step.want)) {
			t.Errorf("step %d lists %q, want %q", i, got, step.want)
		}
	}
}
