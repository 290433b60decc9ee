package postgres

import (
	"fmt"
	"os"
	"testing"
)

// The agent is a static program, so it cannot ask a directory service itself.
func TestServerUser_MayComeFromADirectoryService(t *testing.T) {
	c := newMachines(t, "", nodeA, nodeB)
	c.ask(c.startByHand(c.data(nodeA), ""), "create role holdfast_ldap superuser login")
	c.stop(c.data(nodeA))
	bin, who := t.TempDir(), c.credentials
	entry := fmt.Sprintf("holdfast_ldap:*:%d:%d::/:/bin/sh", who.Uid, who.Gid)
	for name, output := range map[string]string{"getent": entry, "id": fmt.Sprint(who.Gid)} {
		script := "#!/bin/sh\ntest ! -e " + bin + "/outage && echo '" + output + "'\n"
		if err := os.WriteFile(bin+"/"+name, []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	c.params["user"] = "holdfast_ldap"
	c.form()

	if err := os.WriteFile(bin+"/outage", nil, 0o644); err != nil {
		t.Fatal(err)
	}
	c.must(nodeA, "monitor")
	c.must(nodeB, "stop")
	c.awaitMembers(nodeA)
}
