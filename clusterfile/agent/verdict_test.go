package agent

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The answers come from published agents. They were run on a machine on which most of the software that they manage is not
// installed.
func TestJudge_TellsWrongValuesFromWhatIsNotHere(t *testing.T) {
	cases := []struct {
		name   string
		code   int
		said   string
		params map[string]string
		names  []string // of the refused
		unsure bool
	}{
		{"no complaint", 0, "Dec 20 17:04:25 WARNING: /b does not exist!\n", map[string]string{"target": "/b"}, nil, false},
		{"an address", 6, "Dec 20 17:03:25 ERROR: IP address [10.77.0.2O1] not valid.\nocf-exit-reason:[findif] failed\n", map[string]string{"ip": "10.77.0.2O1", "cidr_netmask": "24"}, []string{"ip"}, false},
		{"a netmask", 6, "Dec 20 17:03:30 ERROR: Invalid netmask specification [99].\nocf-exit-reason:[findif] failed\n", map[string]string{"ip": "10.77.0.201", "cidr_netmask": "99"}, []string{"cidr_netmask"}, false},
		{"an interface of other nodes", 6, "Dec 20 17:03:29 ERROR: Invalid interface name [eth7]: Device \"eth7\" does not exist.\nocf-exit-reason:[findif] failed\n", map[string]string{"nic": "eth7"}, nil, true},
		{"a network of other nodes", 1, "Dec 20 17:03:26 ERROR: Unable to find nic or netmask.\nocf-exit-reason:[findif] failed\n", map[string]string{"ip": "10.77.0.201"}, nil, true},
		{"a directory that is not mounted", 6, "ocf-exit-reason:/srv does not exist\n", map[string]string{"directory": "/srv"}, nil, true},
		{"a disk of other nodes", 2, "ocf-exit-reason:Encrypted device /dev/sdx1 not accessible\n", map[string]string{"encrypted_dev": "/dev/sdx1"}, nil, true},
		{"another disk of other nodes", 6, "ocf-exit-reason:Device /dev/sdx1 is not a block device\n", map[string]string{"device": "/dev/sdx1"}, nil, true},
		{"a router of other nodes", 2, "ocf-exit-reason:Gateway address 203.0.113.1 is unreachable.\n", map[string]string{"gateway": "203.0.113.1"}, nil, true},
		{"a database that is not installed", 5, "cat: /nope/PG_VERSION: No such file or directory\nocf-exit-reason:Setup problem: couldn't find command: /usr/bin/pg_ctl\n", map[string]string{"pgdata": "/nope"}, nil, true},
		{"a wrong word, and nothing installed", 5, "ocf-exit-reason:You specified an invalid value for vg_access_mode: sytem_id\nocf-exit-reason:Setup problem: couldn't find command: lvm\n",
			map[string]string{"vgname": "data", "vg_access_mode": "sytem_id"}, []string{"vg_access_mode"}, false},
		{"a missing parameter", 6, "ocf-exit-reason:Please set OCF_RESKEY_mdadm_conf to the path\n", map[string]string{"md_dev": "/dev/md0"}, []string{""}, false},
		{"one of several, without its name", 2, "ocf-exit-reason:Some of the instance parameters are invalid\n", map[string]string{"startdelay": "1", "stopdelay": "-1"}, []string{"startdelay, stopdelay"}, false},
		{"ours", 6, "ocf-exit-reason:the parameter arp_count is \"many\": use a number of at least 1\n", map[string]string{"ip": "10.0.0.1", "arp_count": "many"}, []string{"arp_count"}, false},
		{"ours, missing", 6, "ocf-exit-reason:set either command, or start, stop and status; start, stop, status is not set\n", nil, []string{""}, false},
		{"a clone that is not made yet", 6, "ocf-exit-reason:meta parameter misconfigured, expected clone-max -le 2, but found unset.\n", map[string]string{"drbd_resource": "r0"}, nil, true},
		{"no reason, wrong everywhere", 6, "", map[string]string{"a": "1", "b": "2"}, []string{"a, b"}, false},
		{"no reason, and nothing that could be wrong", 6, "", nil, nil, true},
		{"no reason, wrong here", 2, "", map[string]string{"a": "1"}, nil, true},
		{"no reason, a failure", 1, "", map[string]string{"a": "1"}, nil, true},
	}
	for _, c := range cases {
		refused, unsure := Judge(Answer{Code: c.code, Ran: true, Said: c.said}, c.params)
		var names []string
		for _, f := range refused {
			names = append(names, f.Name)
		}
		if d := cmp.Diff(c.names, names); d != "" || (unsure != "") != c.unsure {
			t.Errorf("%s: refused %+v, unsure %q", c.name, refused, unsure)
		}
	}
	if refused, unsure := Judge(Answer{}, nil); len(refused) > 0 || unsure == "" {
		t.Errorf("no answer: refused %+v, unsure %q", refused, unsure)
	}
}

func TestAskable_NotWhatChangesFilesOrAsksACloud(t *testing.T) {
	for text, want := range map[string]bool{"ocf:heartbeat:IPaddr2": true, "ocf:holdfast:vip": true, "ocf:heartbeat:slapd": false, "ocf:heartbeat:aws-vpc-move-ip": false,
		"ocf:heartbeat:azure-lb": true, "ocf:mine:slapd": true, "systemd:nginx": false} {
		if ref, err := ParseRef(text); err != nil || Askable(ref) != want {
			t.Errorf("%s: %v, %v", text, !want, err)
		}
	}
}

func TestNodeAddress_IsNotMoved(t *testing.T) {
	nodes := map[string]string{"10.77.0.2": "n2"}
	for ip, want := range map[string]int{"10.77.0.2": 1, "10.77.0.2/24": 1, "10.77.0.20": 0, "": 0} {
		if f := NodeAddress(Ref{"ocf", "holdfast", "vip"}, map[string]string{"ip": ip}, nodes); len(f) != want {
			t.Errorf("%s: %+v", ip, f)
		}
	}
	if f := NodeAddress(Ref{"ocf", "heartbeat", "IPsrcaddr"}, map[string]string{"ip": "10.77.0.2"}, nodes); len(f) > 0 {
		t.Errorf("another agent: %+v", f)
	}
}
