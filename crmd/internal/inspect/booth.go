package inspect

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
)

// readBooth reads the configurations of the booth-site resources.
func (i *Inspector) readBooth(r Request) func(*api.NodeFacts) {
	var list []api.BoothFacts
	for _, config := range r.Booth {
		facts := api.BoothFacts{Path: boothconf.FindDir(os.Getenv).Resolve(config)}
		if err := i.describeBooth(&facts, r.Active); err != nil {
			facts.Error = err.Error()
		}
		list = append(list, facts)
	}
	return func(f *api.NodeFacts) { f.Booth = slices.Clone(list) }
}

// describeBooth fills in the facts. Only administrators, who alone run an active check, get the key's digest.
func (i *Inspector) describeBooth(f *api.BoothFacts, active bool) error {
	c, err := boothconf.Load(i.Root + f.Path)
	if err != nil {
		return err
	}
	f.Digest, f.AuthFile = digest(fmt.Appendf(nil, "%q", c.Options())), c.AuthFile
	f.Peers = len(c.Sites) + len(c.Arbitrators)
	for _, t := range c.Tickets {
		f.Tickets = append(f.Tickets,
			api.BoothTicket{Name: t.Name, Manual: t.Manual, AcquireAfter: t.AcquireAfter.Milliseconds()})
	}
	for _, t := range c.Tickets {
		if err := t.Check(); err != nil {
			return err
		}
	}
	if c.AuthFile == "" {
		return nil
	}
	key, err := boothconf.ReadKey(i.Root + c.AuthFile)
	if err == nil && active {
		f.KeyDigest = digest(key)
	}
	return err
}

// digest is short, because it has only to reveal a forgotten sync.
func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:3])
}
