package confinement

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

const ownEntry = `<node id="r1" uname="r1" type="remote"/>`

const document = `<cib admin_epoch="0" validate-with="pacemaker-3.9"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/>` + ownEntry + `</nodes><resources>
<template id="bmc" class="stonith" type="fence_ipmilan"><instance_attributes id="t">
<nvpair id="t1" name="password" value="secret"/></instance_attributes></template>
<group id="g"><primitive id="bmc1" template="bmc"><instance_attributes id="a">
<nvpair id="a1" name="password" value="secret"/></instance_attributes></primitive></group>
<primitive id="db" class="ocf" provider="x" type="y"><instance_attributes id="b">
<nvpair id="b1" name="port" value="5432"/></instance_attributes></primitive></resources>
<alerts><alert id="hook" path="/x"><recipient id="to" value="https://secret"/></alert></alerts>
</configuration><status/></cib>`

func parse(t *testing.T, text string) *cibxml.Element {
	t.Helper()
	doc, err := cibxml.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func TestHideSecrets_KeepsOnlyTheParametersOfServices(t *testing.T) {
	doc := parse(t, document)
	if text := HideSecrets(doc).Compact(); strings.Contains(text, "secret") || !strings.Contains(text, "5432") {
		t.Errorf("a remote node sees %s", text)
	}
	if !doc.Equal(parse(t, document)) {
		t.Error("the cluster's own document was changed")
	}
}

func TestLimitWrite_AllowsOnlyTheOwnEntry(t *testing.T) {
	const attribute = `<node id="r1" uname="r1" type="remote">
<instance_attributes id="i">%</instance_attributes></node>`
	with := func(pair string) string { return strings.Replace(attribute, "%", pair, 1) }
	for name, c := range map[string]struct {
		old, next string
		allowed   bool
	}{
		"an attribute":       {ownEntry, with(`<nvpair id="p" name="rack" value="1"/>`), true},
		"a reference":        {ownEntry, with(`<nvpair id-ref="a1"/>`), false},
		"a member's id":      {ownEntry, `<node id="1" uname="r1" type="remote"/>`, false},
		"another type":       {ownEntry, `<node id="r1" uname="r1" type="member"/>`, false},
		"a second entry":     {ownEntry, ownEntry + `<node id="r9" uname="r1" type="remote"/>`, false},
		"no entry":           {ownEntry, "", false},
		"another node":       {`uname="n1"`, `uname="n1" description="x"`, false},
		"a resource":         {"5432", "5433", false},
		"the status section": {"<status/>", "<status><tickets/></status>", false},
		"the admin epoch":    {`admin_epoch="0"`, `admin_epoch="9"`, false},
	} {
		req, err := Scope{Node: "r1"}.LimitWrite(parse(t, document),
			parse(t, strings.Replace(document, c.old, c.next, 1)))
		if c.allowed != (err == nil) || c.allowed != (req != nil) || c.allowed && !strings.Contains(req.Input, "rack") {
			t.Errorf("%s: got %+v, %v", name, req, err)
		}
	}
}

func TestLimitUpdate_GivesAReplicaOnlyTheHarmlessAttributesOfItsHost(t *testing.T) {
	replica := Scope{Node: "b-0", Host: "n1"}
	list := func(string) []api.AttrValue {
		return []api.AttrValue{{Name: "master-db"}, {Name: "standby"}, {Name: "#connected"}}
	}
	for _, c := range []struct {
		scope  Scope
		update api.AttrUpdate
		want   []string // nil is a refusal
	}{
		{replica, api.AttrUpdate{Node: "b-0", Name: "#health-disk"}, []string{"#health-disk"}},
		{replica, api.AttrUpdate{Node: "b-0", Name: "#connected"}, nil},
		{replica, api.AttrUpdate{Node: "b-0", Pattern: ".*"}, []string{"master-db", "standby"}},
		{replica, api.AttrUpdate{Node: "n1", Name: "master-db"}, []string{"master-db"}},
		{replica, api.AttrUpdate{Node: "n1", Name: "Terminate"}, nil},
		{replica, api.AttrUpdate{Node: "n1", Name: "fail-count-db#start_0"}, nil},
		{replica, api.AttrUpdate{Node: "n1", Name: "x", Pattern: ".*"}, []string{"master-db"}},
		{replica, api.AttrUpdate{Node: "n2", Pattern: ".*"}, nil},
		{replica, api.AttrUpdate{Node: "*", Name: "master-db"}, nil},
		{Scope{Node: "r1"}, api.AttrUpdate{Node: "n1", Name: "master-db"}, nil},
		{replica, api.AttrUpdate{Node: "b-0", Name: "shutdown", Private: true}, nil},
		{replica, api.AttrUpdate{Node: "b-0", Name: "fail-count-db#start_0", Dampen: 5000}, nil},
		{replica, api.AttrUpdate{Node: "b-0", Pattern: "^master", Dampen: 5000}, nil},
		{replica, api.AttrUpdate{Node: "b-0", Name: "pingd", Dampen: 5000}, []string{"pingd"}},
		{replica, api.AttrUpdate{Node: "b-0", Name: "#health-cpu", Dampen: 5000}, []string{"#health-cpu"}},
	} {
		updates, err := c.scope.LimitUpdate(c.update, list)
		var names []string
		for _, u := range updates {
			names = append(names, u.Name+u.Pattern)
		}
		if !slices.Equal(names, c.want) || (err != nil) != (c.want == nil) {
			t.Errorf("%+v: got %v, %v", c.update, names, err)
		}
	}
}
