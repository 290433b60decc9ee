package vg

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// claim makes this node the only one that may activate the volume group. It returns the options with which LVM then
// allows the activation.
func (l lvm) claim(ctx context.Context, g *group) ([]string, error) {
	claim := l.claimSystemID
	if l.call.Text("vg_access_mode") == tagging {
		claim = l.claimTag
	}
	config, err := claim(ctx, g)
	if err != nil {
		return nil, err
	}
	if err := l.disableAutoactivation(ctx, g); err != nil {
		if g.autoactivation == enabled && g.missing == 0 {
			return nil, err
		}
		// LVM before 2.03.12 has no such property, and no version changes it while physical volumes are missing.
		l.call.Logf("%v; keep %s out of auto_activation_volume_list in /etc/lvm/lvm.conf", err, g.name)
	}
	return config, nil
}

// disableAutoactivation keeps the owner from activating the volume group when it boots, by which time another node may
// be taking it over.
func (l lvm) disableAutoactivation(ctx context.Context, g *group) error {
	if g.autoactivation == disabled {
		return nil
	}
	if _, err := l.run(ctx, "vgchange", "--setautoactivation", "n", g.name); err != nil {
		return fmt.Errorf("cannot disable the autoactivation of %s: %w", g.name, err)
	}
	l.call.Logf("disabled the autoactivation of %s", g.name)
	return nil
}

// claimSystemID makes this node the owner of the volume group.
func (l lvm) claimSystemID(ctx context.Context, g *group) ([]string, error) {
	own, err := l.systemID(ctx)
	switch {
	case err != nil:
		return nil, err
	case own == "":
		return nil, ocf.Errorf(ocf.ErrInstalled,
			`this node has no LVM system ID; set system_id_source = "uname" in the section global of /etc/lvm/lvm.conf`)
	case own == g.systemID:
		return nil, nil
	}
	args := []string{"-y", "--systemid", own, g.name}
	if g.systemID != "" {
		args = append([]string{"--config", "local{extra_system_ids=[" + quote(g.systemID) + "]}"}, args...)
	}
	_, err = l.run(ctx, "vgchange", args...)
	if err == nil {
		l.call.Logf("the volume group %s now belongs to system ID %s; it was %q", g.name, own, g.systemID)
		return nil, nil
	}
	if g.missing == 0 || g.systemID == "" {
		return nil, fmt.Errorf("cannot make %s the system ID of %s: %w", own, g.name, err)
	}
	// LVM does not change the owner while physical volumes are missing. So the volume group is activated in the name of
	// its present owner. The cluster has already made sure that this owner is dead.
	l.call.Logf("activating %s as system ID %s, which cannot be changed while physical volumes are missing",
		g.name, g.systemID)
	if err := l.noteBorrowedID(g.systemID); err != nil {
		l.call.Logf("the next probe will restart %s: %v", g.name, err)
	}
	return []string{"--config", `global{system_id_source="lvmlocal"} local{system_id=` + quote(g.systemID) + "}"}, nil
}

// borrowedIDFile holds the foreign system ID under which a start has activated the volume group.
func (l lvm) borrowedIDFile() string { return l.call.StateFile(".system-id") }

func (l lvm) noteBorrowedID(id string) error {
	if err := os.MkdirAll(filepath.Dir(l.borrowedIDFile()), 0o755); err != nil {
		return err
	}
	return os.WriteFile(l.borrowedIDFile(), []byte(id), 0o644)
}

// checkOwner fails for an active volume group that belongs to another node, where it is probably active too.
func (l lvm) checkOwner(ctx context.Context, g *group) error {
	if g.systemID == "" {
		return nil
	}
	own, err := l.systemID(ctx)
	borrowed, _ := os.ReadFile(l.borrowedIDFile()) // there is seldom one
	if err != nil || own == g.systemID || string(borrowed) == g.systemID {
		return err
	}
	return ocf.Errorf(ocf.ErrGeneric,
		"%s is active here, but belongs to the system ID %s: it may be active on two nodes", g.name, g.systemID)
}

// claimTag adds a tag to the volume group, and allows the activation of volume groups with that tag.
func (l lvm) claimTag(ctx context.Context, g *group) ([]string, error) {
	if err := l.checkVolumeList(ctx, g); err != nil {
		return nil, err
	}
	tag := l.call.Text("tag")
	if !g.hasTag(tag) {
		if _, err := l.run(ctx, "vgchange", "--addtag", tag, g.name); err != nil {
			return nil, fmt.Errorf("cannot tag %s with %s: %w", g.name, tag, err)
		}
	}
	return []string{"--config", "activation{volume_list=[" + quote("@"+tag) + "]}"}, nil
}

var quotedEntry = regexp.MustCompile(`"([^"]*)"`)

// checkVolumeList fails unless lvm.conf keeps this node from activating the volume group without the agent. Tagging has
// no other protection.
func (l lvm) checkVolumeList(ctx context.Context, g *group) error {
	out, err := l.run(ctx, "lvm", "dumpconfig", "activation/volume_list")
	if err != nil || !strings.Contains(out, "volume_list") {
		return ocf.Errorf(ocf.ErrArgs, "vg_access_mode=tagging needs volume_list in the section activation of "+
			"/etc/lvm/lvm.conf on every node, with the local volume groups and without %s", g.name)
	}
	for _, m := range quotedEntry.FindAllStringSubmatch(out, -1) {
		name, _, _ := strings.Cut(m[1], "/")
		tag, isTag := strings.CutPrefix(m[1], "@")
		if name == g.name || isTag && (tag == l.call.Text("tag") || slices.Contains(g.tags, tag)) {
			return ocf.Errorf(ocf.ErrArgs, "volume_list in /etc/lvm/lvm.conf has %q, so this node can activate %s "+
				"while another one uses it; remove that entry", m[1], g.name)
		}
	}
	return nil
}
