package booth

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
)

// sshTimeout includes the time to type a password.
const sshTimeout = 2 * time.Minute

const nodeHelp = `A node of this cluster is asked through crmd. Any other NODE, which may be USER@HOST, is asked with
ssh, and needs no Holdfast.`

func (b *instance) newConfig() *cobra.Command {
	var ssh string
	return b.newVerb(onMachine, "", verb.Verb{
		Use: "config [NODE]", Short: "Show the booth configuration of this machine or another one", Max: 1,
		Long: nodeHelp, Flags: func(f *pflag.FlagSet) { f.StringVar(&ssh, "ssh", "ssh", "the `program` to use") },
		Run: func(ctx context.Context, args []string) (err error) {
			var text string
			if len(args) == 0 {
				c, err := b.load()
				if err != nil {
					return err
				}
				text = c.String()
			} else {
				files, err := b.fetch(ctx, ssh, args[0], false)
				if err != nil {
					return err
				}
				text = files.Config
			}
			if b.s.JSON {
				return b.s.PrintJSON(api.BoothFiles{Name: b.name, Config: text})
			}
			_, err = fmt.Fprint(b.s.Out, text)
			return err
		},
	})
}

func (b *instance) newPull() *cobra.Command {
	var ssh string
	return b.newVerb(onMachine, "", verb.Verb{
		Use: "pull NODE", Short: "Copy the booth configuration and key from another machine", Min: 1, Max: 1,
		Long: nodeHelp, Flags: func(f *pflag.FlagSet) { f.StringVar(&ssh, "ssh", "ssh", "the `program` to use") },
		Run: func(ctx context.Context, args []string) error {
			files, err := b.fetch(ctx, ssh, args[0], true)
			if err != nil {
				return err
			}
			files.Name = b.name
			if err := b.dir().Write(files); err != nil {
				return session.Fail(api.CodeCantCreate, "cannot save the booth configuration of %s: %v", args[0], err)
			}
			b.warnOfForeignKey(files)
			b.s.Say("Copied the booth configuration from %s to %s.", args[0], b.configPath())
			return nil
		},
	})
}

func (b *instance) fetch(ctx context.Context, ssh, node string, withKey bool) (files boothconf.Files, err error) {
	crm := b.s.CRM()
	defer crm.Close()
	var status api.CRMStatus
	_ = crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &status) // an arbitrator has no crmd
	if slices.ContainsFunc(status.View.Members, func(m api.Member) bool { return m.Name == node }) {
		var reply api.BoothFiles
		query := url.Values{"name": {b.name}, "node": {node}}
		err = crm.Call(ctx, http.MethodGet, api.PathBooth+"?"+query.Encode(), nil, &reply)
		files = boothconf.Files(reply)
	} else {
		files, err = b.fetchOverSSH(ctx, ssh, node, withKey)
	}
	if err != nil {
		return files, session.Fail(session.Code(err), "cannot read the booth configuration of %s: %v", node, err)
	}
	return files, nil
}

func (b *instance) fetchOverSSH(ctx context.Context, ssh, host string, withKey bool) (boothconf.Files, error) {
	files := boothconf.Files{Name: b.name}
	if strings.HasPrefix(host, "-") {
		return files, session.Fail(api.CodeUsage, "invalid host name")
	}
	ctx, cancel := context.WithTimeout(ctx, sshTimeout)
	defer cancel()
	read := func(path string) ([]byte, error) {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, ssh, host, "cat '"+strings.ReplaceAll(path, "'", `'\''`)+"'")
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %s", ssh, err, bytes.TrimSpace(stderr.Bytes()))
		}
		return out, nil
	}
	text, err := read(b.configPath())
	if err != nil {
		return files, err
	}
	files.Config = string(text)
	c, err := boothconf.Parse(files.Config)
	switch {
	case err != nil:
	case len(c.Sites) == 0:
		err = fmt.Errorf("%s has no site", b.configPath())
	case withKey && c.AuthFile == b.keyPath():
		if files.Key, err = read(c.AuthFile); err == nil && len(files.Key) == 0 {
			err = fmt.Errorf("%s is empty", c.AuthFile)
		}
	}
	return files, err
}

func (b *instance) warnOfForeignKey(files boothconf.Files) {
	if c, err := boothconf.Parse(files.Config); err == nil && c.AuthFile != "" && len(files.Key) == 0 {
		b.s.Warn("the key %s was not copied, because it is not %s: copy it by hand",
			c.AuthFile, b.dir().KeyPath(b.name))
	}
}

func (b *instance) newSync() *cobra.Command {
	var skipOffline bool
	return b.newVerb(onFiles, "", verb.Verb{
		Use: "sync", Short: "Copy the booth configuration and key to all nodes of this cluster",
		Long: "Other sites and the arbitrators copy them with: hcs booth pull NODE.",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&skipOffline, "skip-offline", false, "copy them to the other nodes even if some are offline")
		},
		Run: func(ctx context.Context, _ []string) error { return b.sync(ctx, skipOffline) },
	})
}

// readForSync returns the files as the nodes need them: the key of --booth-key goes to booth's directory there.
func (b *instance) readForSync() (boothconf.Files, error) {
	files := boothconf.Files{Name: b.name}
	c, err := b.load()
	if err != nil {
		return files, err
	}
	if b.keyFile != "" && c.AuthFile != "" || c.AuthFile == b.keyPath() {
		if files.Key, err = boothconf.ReadKey(b.keyPath()); err != nil {
			return files, session.Fail(api.CodeConfig, "cannot read the booth key: %v", err)
		}
		if target := b.dir().KeyPath(b.name); c.AuthFile != target {
			if c, err = c.SetGlobal(boothconf.Option{Key: "authfile", Value: target}); err != nil {
				return files, err
			}
		}
	}
	files.Config = c.String()
	return files, nil
}

func (b *instance) sync(ctx context.Context, skipOffline bool) error {
	files, err := b.readForSync()
	if err != nil {
		return err
	}
	crm := b.s.CRM()
	defer crm.Close()
	var results []api.BoothSyncResult
	request := api.BoothSync{Files: api.BoothFiles(files), All: true, SkipOffline: skipOffline}
	if err := crm.Call(ctx, http.MethodPut, api.PathBooth, request, &results); err != nil {
		return err
	}
	b.warnOfForeignKey(files)
	var copied, failed []string
	for _, r := range results {
		switch {
		case r.Offline:
			b.s.Warn("skipped %s, which is offline: when it is back, run %s", r.Node, b.spell("sync"))
		case r.Error != "":
			failed = append(failed, r.Node+": "+r.Error)
		default:
			copied = append(copied, r.Node)
		}
	}
	if len(copied) > 0 {
		b.s.Say("Copied the booth configuration to %s.", strings.Join(copied, ", "))
	}
	if len(failed) > 0 {
		return session.Fail(api.CodeError, "cannot copy the booth configuration to %s", strings.Join(failed, "; "))
	}
	if b.s.JSON {
		return b.s.PrintJSON(results)
	}
	return nil
}
