package crm

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func TestDatabase_SettingsBecomeOneParameter(t *testing.T) {
	const file = `[cluster]
name = "c"
[[node]]
id = 1
name = "n1"
links = ["10.0.0.1"]
[[database]]
id = "shop"
params = { pgdata = "/srv/shop" }
settings = { work_mem = "16MB", Max_Connections = 200, jit = false, auto_explain.log_format = "it's" }
`
	_, c, err := Load("cluster.toml", []byte(file), Source{})
	if err != nil {
		t.Fatal(err)
	}
	var got string
	c.Configuration.Walk(func(e *cibxml.Element) bool {
		if e.ID() == "shop" {
			got, _ = cib.Value(e, "instance_attributes", "settings")
		}
		return true
	})
	if want := "auto_explain.log_format='it''s' jit='false' max_connections='200' work_mem='16MB'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
