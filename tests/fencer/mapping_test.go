package fencer

import (
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/bmc"
)

const forN3 = "pcmk_host_list=n3"

// mistake is a way to misconfigure the device "d" for n3.
type mistake struct {
	smbios bool
	// alarm is a part of the reason that fenced gives.
	alarm string
	setUp func(s *site)
}

var mistakes = map[string]mistake{
	"IPMI: the BMC of a machine that is off": {false, "reads off while n3 is running", func(s *site) {
		s.machines["spare"].Set(false)
		s.device("d", "fence_ipmilan", s.ipmi("spare", forN3)...)
	}},
	"IPMI: the BMC of a stranger": {true, "the BMC controls the machine with UUID", func(s *site) {
		s.device("d", "fence_ipmilan", s.ipmi("spare", forN3)...)
	}},
	"IPMI 1.5: the BMC of a stranger": {true, "the BMC controls the machine with UUID", func(s *site) {
		s.device("d", "fence_ipmilan", s.ipmi("spare", forN3, "lanplus=0")...)
	}},
	"IPMI: two BMCs swapped": {true, "the BMC belongs to n2", func(s *site) {
		s.device("d", "fence_ipmilan", s.ipmi("n2", forN3)...)
		s.device("other", "fence_ipmilan", s.ipmi("n3", "pcmk_host_list=n2")...)
	}},
	"IPMI: one BMC listed for two nodes": {false, "is also used for n2", func(s *site) {
		s.device("d", "fence_ipmilan", s.ipmi("n2", "pcmk_host_list=n2 n3")...)
	}},
	"IPMI: a host map, which the agent ignores": {false, "is also used for n2", func(s *site) {
		s.device("d", "fence_ilo4", s.ipmi("n2", "pcmk_host_map=n2:1;n3:2")...)
	}},
	"IPMI: an address copied from another device": {false, "is also used for n2 (by other)", func(s *site) {
		card := s.ipmi("n2")
		s.device("other", "fence_idrac", append(slices.Clone(card), "pcmk_host_list=n2")...)
		s.device("d", "fence_ipmilan", append(card, forN3)...)
	}},
	"IPMI: no host list": {false, "name the one node that it fences", func(s *site) {
		s.device("d", "fence_ipmilan", s.ipmi("n2")...)
	}},
	"IPMI: pcmk_host_check=none": {false, "remove pcmk_host_check", func(s *site) {
		s.device("d", "fence_ipmilan", s.ipmi("n2", "pcmk_host_list=n2", "pcmk_host_check=none")...)
	}},
	"IPMI: an account that can only read": {false, "cannot switch it", func(s *site) {
		s.machines["n3"].Break(bmc.Faults{ReadOnly: true, Refuses: true})
		s.device("d", "fence_ipmilan", s.ipmi("n3", forN3, "privlvl=user")...)
	}},

	"Redfish: the BMC of a machine that is off": {false, "reads off while n3 is running", func(s *site) {
		s.machines["spare"].Set(false)
		s.device("d", "fence_redfish", s.redfish("spare", nil, forN3)...)
	}},
	"Redfish: a stranger, by its serial number": {true, "serial number SN-SPARE", func(s *site) {
		s.machines["spare"].UUID = [16]byte{}
		s.device("d", "fence_redfish", s.redfish("spare", nil, forN3)...)
	}},
	"Redfish: blades swapped in the host map": {true, "the BMC belongs to n2", func(s *site) {
		s.device("d", "fence_redfish", s.redfish("n1", siteNodes[1:], "pcmk_host_map=n2:blade-n3;n3:blade-n2")...)
	}},
	"Redfish: a blade that the chassis lacks": {false, `are called "blade-n3"`, func(s *site) {
		s.device("d", "fence_redfish", s.redfish("n2", nil, "pcmk_host_map=n3:blade-n3")...)
	}},
	"Redfish: one system for two nodes": {false, `are called "n3"`, func(s *site) {
		s.device("d", "fence_redfish", s.redfish("n2", nil, "pcmk_host_list=n2 n3")...)
	}},
	"Redfish: two names of one blade": {false, "is also used for n2", func(s *site) {
		s.device("d", "fence_redfish", s.redfish("n1", []string{"n2"}, "pcmk_host_map=n2:blade-n2;n3:host-blade-n2")...)
	}},
	"Redfish: systems_uri overrides the host map": {false, "is also used for n2", func(s *site) {
		s.device("d", "fence_redfish", s.redfish("n1", siteNodes[1:], "pcmk_host_map=n2:blade-n2;n3:blade-n3",
			"systems_uri=/redfish/v1/Systems/blade-n2")...)
	}},
	"Redfish: the role ReadOnly": {true, "has the role ReadOnly", func(s *site) {
		s.machines["n3"].Break(bmc.Faults{ReadOnly: true})
		s.device("d", "fence_redfish", s.redfish("n3", nil, forN3)...)
	}},
	"Redfish: a reset type that the BMC lacks": {true, "does not support the reset type", func(s *site) {
		s.device("d", "fence_redfish", s.redfish("n3", nil, forN3, "off_type=PushPowerButton")...)
	}},

	"PDU: a fixed plug without a host list": {false, "plug n2 is also used for", func(s *site) {
		s.device("d", "fence_plug", s.outlets("plug=n2", "list=n1;n2;n3")...)
	}},
	"PDU: one outlet for two nodes": {false, "port 4 is also used for n2", func(s *site) {
		s.device("d", "fence_test", s.outlets("pcmk_host_map=n2:4;n3:4")...)
	}},
	"PDU: an outlet that is off": {false, "reads off while n3 is running", func(s *site) {
		s.write(filepath.Join(s.Dir, "off.pdu.7"), "")
		s.device("d", "fence_test", s.outlets("pcmk_host_map=n3:7")...)
	}},
	"PDU: an agent that writes to stderr when it reads off": {false, "reads off while n3 is running", func(s *site) {
		s.device("d", "fence_test", s.outlets(forN3, "status=abort")...)
	}},

	"SBD: a disk that the watcher does not read": {false, "but its running sbd watcher reads", func(s *site) {
		s.watch("n3", s.sbdDisk())
		s.device("d", "fence_sbd", forN3, "devices="+s.sbdDisk("n3").Path)
	}},
	"SBD: one of the watcher's two disks": {false, "but its running sbd watcher reads", func(s *site) {
		first := s.sbdDisk()
		s.watch("n3", first, s.sbdDisk())
		s.device("d", "fence_sbd", forN3, "devices="+first.Path)
	}},
	"SBD: a copy of the watcher's disk": {false, "did not read a test message", func(s *site) {
		disk := s.sbdDisk("n3")
		s.device("d", "fence_sbd", forN3, "devices="+s.copyOf(disk).Path)
		s.watch("n3", disk)
	}},
	"SBD: no watcher": {false, "no sbd watcher runs there", func(s *site) {
		s.device("d", "fence_sbd", forN3, "devices="+s.sbdDisk("n3").Path)
	}},
	"SBD: the watcher uses its host name as the slot": {false, `reads the slot "host3", not "n3"`, func(s *site) {
		disk := s.sbdDisk("n3")
		s.watch("host3", disk)
		s.device("d", "fence_sbd", forN3, "devices="+disk.Path)
	}},
	"SBD: the disk is formatted while in use": {false, "has no slot", func(s *site) {
		disk := s.sbdDisk()
		s.watch("n3", disk)
		s.format(disk.Path, 4*time.Second)
		s.device("d", "fence_sbd", forN3, "devices="+disk.Path)
	}},
	"SBD: diskless settings, but the watcher has a disk": {false, "does not reset itself", func(s *site) {
		s.watch("n3", s.sbdDisk())
		s.write(sbdHost(s.Nodes["n3"]).Files[0], "SBD_WATCHDOG_TIMEOUT=1\n")
		s.config.WatchdogTimeout = 2000
	}},

	"SCSI: one key for all nodes": {false, "remove the parameter key", func(s *site) {
		s.lun("/dev/sdb", 1, siteNodes...)
		s.device("d", "fence_scsi", "devices=/dev/sdb", "key=abc1", "pcmk_host_list=n1 n2 n3")
	}},
	"SCSI: the same path is another disk": {false, "naa.6000000000000002", func(s *site) {
		s.lun("/dev/sdb", 1, "n1", "n2")
		s.lun("/dev/sdb", 2, "n3")
		s.device("d", "fence_scsi", "devices=/dev/sdb", forN3)
	}},
	"SCSI: another disk, without identifiers": {false, "is on its own disks, but not on", func(s *site) {
		s.lun("/dev/sdb", 0, "n1", "n2")
		s.lun("/dev/sdb", 0, "n3")
		s.device("d", "fence_scsi", "devices=/dev/sdb", "pcmk_host_list=n1 n2 n3")
		s.apply()
		s.unfence()
	}},
	"SCSI: key_value changed without unfencing": {false, "but a fence would remove", func(s *site) {
		s.lun("/dev/sdb", 1, siteNodes...)
		d := s.device("d", "fence_scsi", "devices=/dev/sdb", "pcmk_host_list=n1 n2 n3")
		s.apply()
		s.unfence()
		d.Params["key_value"] = "hash"
	}},
}

// Each mistake raises an alarm while all nodes run. When n3 is lost later, no fence is reported and nothing is reset.
func TestMistakes_RaiseAnAlarmAndAreNoFence(t *testing.T) {
	for name, m := range mistakes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, m.smbios)
			m.setUp(s)
			s.apply()
			device := "d"
			if s.config.WatchdogTimeout != 0 {
				device = "watchdog"
			}
			s.await(device, api.MappingWrong, m.alarm)
			s.Nodes["n1"].Stop() // what it has found outlasts a restart
			s.Nodes["n1"].Start()
			if r := s.loseAndFence(); r.Proven() {
				t.Errorf("the fence is reported as done: %+v", r)
			}
			for name, machine := range s.machines {
				if len(machine.Orders()) > 0 {
					t.Errorf("the power of %s was switched", name)
				}
			}
			if slices.ContainsFunc(s.Calls(), func(c string) bool { return strings.HasPrefix(c, "pdu off") }) {
				t.Errorf("an outlet was switched: %q", s.Calls())
			}
		})
	}
}

// These changes would stop resources or disable a working device, so fenced objects before they are made.
func TestMistakes_ThatDoHarmAreRefused(t *testing.T) {
	for name, m := range map[string]mistake{
		"SCSI: a typo in the path": {false, "every resource would stop: /dev/sbd", func(s *site) {
			s.lun("/dev/sdb", 1, siteNodes...)
			s.device("d", "fence_scsi", "devices=/dev/sbd", forN3)
		}},
		"SCSI: a disk that one node lacks": {false, "every resource would stop: on n3", func(s *site) {
			s.lun("/dev/sdb", 1, "n1", "n2")
			s.device("d", "fence_scsi", "devices=/dev/sdb", forN3)
		}},
		"SCSI: a disk without reservations": {false, "does not support persistent reservations", func(s *site) {
			s.lun("/dev/sdb", 1, siteNodes...).NoReservations = true
			s.device("d", "fence_scsi", "devices=/dev/sdb", forN3)
		}},
		"SCSI: one key for all nodes":         mistakes["SCSI: one key for all nodes"],
		"SCSI: the same path is another disk": mistakes["SCSI: the same path is another disk"],
		"IPMI: an address copied from another device": {false, "other could no longer fence n2", func(s *site) {
			card := s.ipmi("n2")
			s.device("other", "fence_ipmilan", append(slices.Clone(card), "pcmk_host_list=n2")...)
			s.apply()
			s.device("d", "fence_ipmilan", append(card, forN3)...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, m.smbios)
			m.setUp(s)
			if harm := s.propose(); !strings.Contains(harm, m.alarm) {
				t.Errorf("the objection is %q, want %q", harm, m.alarm)
			}
		})
	}
}

// propose returns what fenced objects to the device "d".
func (s *site) propose() string {
	var v api.FenceVerdict
	s.Nodes["n1"].Must(http.MethodPost, api.PathFenceVerify,
		api.FenceVerify{Devices: []string{"d"}, Config: &s.config}, &v)
	return strings.Join(v.Harm, "\n")
}

// A correct configuration is accepted, is called verified only with evidence, and fences.
func TestCorrectDevices_AreUsed(t *testing.T) {
	poweredOff := func(s *site) bool { return !s.machines["n3"].On() }
	for name, c := range map[string]struct {
		smbios bool
		want   api.MappingState
		setUp  func(s *site) (fenced func(s *site) bool)
	}{
		"IPMI": {true, api.MappingVerified, func(s *site) func(*site) bool {
			s.device("d", "fence_ipmilan", s.ipmi("n3", forN3)...)
			return poweredOff
		}},
		"IPMI without SMBIOS": {false, api.MappingUnverified, func(s *site) func(*site) bool {
			s.device("d", "fence_ipmilan", s.ipmi("n3", forN3)...)
			return poweredOff
		}},
		"IPMI with levels instead of host lists": {false, api.MappingUnverified, func(s *site) func(*site) bool {
			for id, node := range map[string]string{"a": "n1", "b": "n2", "d": "n3"} {
				s.device(id, "fence_ipmilan", s.ipmi(node)...)
				s.config.Levels = append(s.config.Levels, api.FenceLevel{Index: 1, Target: node, Devices: []string{id}})
			}
			return poweredOff
		}},
		"wrong firmware, verify-mapping=false": {true, api.MappingUnverified, func(s *site) func(*site) bool {
			s.machines["n3"].UUID[0]++
			s.device("d", "fence_ipmilan", s.ipmi("n3", forN3)...).SkipVerify = true
			return poweredOff
		}},
		"Redfish chassis": {true, api.MappingVerified, func(s *site) func(*site) bool {
			s.device("d", "fence_redfish", s.redfish("n1", siteNodes[1:], "pcmk_host_map=n2:blade-n2;n3:blade-n3")...)
			return poweredOff
		}},
		"SBD": {false, api.MappingVerified, func(s *site) func(*site) bool {
			disk := s.sbdDisk()
			s.watch("n3", disk)
			s.device("d", "fence_sbd", forN3, "devices="+disk.Path)
			return func(s *site) bool { return s.reset.Load() }
		}},
		"SCSI": {false, api.MappingVerified, func(s *site) func(*site) bool {
			lun := s.lun("/dev/sdb", 1, siteNodes...)
			s.device("d", "fence_scsi", "devices=/dev/sdb", "pcmk_host_list=n1 n2 n3")
			s.apply()
			s.unfence()
			return func(*site) bool { return lun.Connect("n3").Write("x") != nil }
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, c.smbios)
			fenced := c.setUp(s)
			if harm := s.propose(); harm != "" {
				t.Errorf("it is refused: %s", harm)
			}
			s.apply()
			s.Nodes["n1"].Must(http.MethodPost, api.PathFenceVerify, api.FenceVerify{Devices: []string{"d"}}, nil)
			s.await("d", c.want, "")
			if r := s.loseAndFence(); !r.Proven() {
				t.Fatalf("the fence fails: %s", r.Reason)
			}
			s.Eventually("n3 is fenced", func() bool { return fenced(s) })
		})
	}
}

// The BMC is swapped after the last inspection, so only the check at the moment of fencing can notice it.
func TestBMC_IsIdentifiedAgainWhenFencing(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	card := bmc.NewRedfish(t, s.machines["n1"])
	card.Add("blade", s.machines["n3"])
	s.device("d", "fence_redfish", append(login(card.Addr().Port), "ssl_insecure=1", "pcmk_host_map=n3:blade")...)
	s.apply()
	s.await("d", api.MappingVerified, "")
	card.Add("blade", s.machines["spare"])
	if r := s.loseAndFence(); r.Proven() || !strings.Contains(r.Reason, "SN-SPARE") || !s.machines["spare"].On() {
		t.Errorf("the fence ended with %+v", r)
	}
}

// A node that loses its power reads off while it is still a member. That must not take its device out of use.
func TestNodeThatHasJustDied_DoesNotDisproveItsDevice(t *testing.T) {
	t.Parallel()
	s := newSite(t, false)
	s.device("d", "fence_ipmilan", s.ipmi("n3", forN3)...)
	s.apply()
	s.await("d", api.MappingUnverified, "it reads on")
	s.Nodes["n3"].Stop()
	s.machines["n3"].Set(false)
	s.Nodes["n1"].Must(http.MethodPost, api.PathFenceVerify, api.FenceVerify{Devices: []string{"d"}}, nil)
	if m, alarm := s.mapping("n1", "d"); m.State == api.MappingWrong || alarm != "" {
		t.Errorf("the mapping is %+v, with the alarm %q", m, alarm)
	}
	if r := s.loseAndFence(); !r.Proven() {
		t.Errorf("the fence fails: %s", r.Reason)
	}
}

// A shell that cannot fork exits with the status that means off. A lost node could never clear such a finding.
func TestAgentThatCrashes_DoesNotDisproveItsDevice(t *testing.T) {
	t.Parallel()
	s := newSite(t, false)
	s.device("d", "fence_test", s.outlets(forN3, "status=abort", "monitor=abort")...)
	s.apply()
	s.await("d", api.MappingUnverified, "Cannot fork")
	if r := s.loseAndFence(); !r.Proven() {
		t.Errorf("the fence fails: %s", r.Reason)
	}
}
