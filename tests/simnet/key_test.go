package simnet

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// keyFile reads a node's file with the cluster keys.
func (d *daemon) keyFile() string {
	d.t.Helper()
	raw, err := os.ReadFile(d.dirs.GossipKey())
	if err != nil {
		d.t.Fatal(err)
	}
	return strings.TrimSpace(string(raw))
}

func TestKey_ChangesWithoutALostMember(t *testing.T) {
	cluster(t, 3, "", func(t *testing.T, f *Fabric, ds []*daemon) {
		time.Sleep(3 * time.Second) // the gossip of all nodes has connected
		ring := ds[0].status().View.Ring
		f.Lose(0.05)
		old := ds[0].keyFile()
		if err := ds[1].call("POST", api.PathKey, api.KeyChange{}, nil); err == nil || !strings.Contains(err.Error(), "run this on n1") {
			t.Errorf("n2 changed the key too: %v", err)
		}
		for range 3 {
			var s api.KeyStatus
			if err := ds[0].call("POST", api.PathKey, api.KeyChange{}, &s); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Second)
			key := ds[0].keyFile()
			if key == old || strings.Contains(key, old) || s.Key == "" {
				t.Errorf("the key file has %q, the old key was %q", key, old)
			}
			old = key
			for _, d := range ds {
				if d.keyFile() != key {
					t.Errorf("%s has another key", d.name)
				}
				if v := d.status().View; v.Ring != ring || len(v.Members) != 3 {
					t.Errorf("%s went from %s to %s with %v", d.name, ring, v.Ring, d.members())
				}
			}
		}
		f.Lose(0)
		time.Sleep(2 * time.Second)
		// Commands still reach all members, but not a node with an old key.
		if err := ds[0].call("POST", api.PathVotes, api.VotesChange{Votes: 5}, nil); err != nil {
			t.Error(err)
		}
		ds[2].stop()
		if err := os.WriteFile(ds[2].dirs.GossipKey(), []byte(strings.Repeat("1", 64)), 0o600); err != nil {
			t.Fatal(err)
		}
		ds[2].start()
		time.Sleep(3 * time.Second)
		if got := ds[0].members(); len(got) != 2 {
			t.Errorf("a node with the first key is a member: %v", got)
		}
		if err := ds[0].call("POST", api.PathKey, api.KeyChange{}, nil); err == nil || !strings.Contains(err.Error(), "n3 would keep the old key") {
			t.Errorf("without n3: %v", err)
		}
		if err := ds[0].call("POST", api.PathKey, api.KeyChange{Force: true}, nil); err != nil {
			t.Errorf("without n3 by force: %v", err)
		}
		// With the key file of another node and a restart, it is let in again.
		ds[2].stop()
		if err := os.WriteFile(ds[2].dirs.GossipKey(), []byte(ds[1].keyFile()), 0o600); err != nil {
			t.Fatal(err)
		}
		ds[2].start()
		time.Sleep(3 * time.Second)
		if got := ds[2].members(); len(got) != 3 {
			t.Errorf("with the new key n3 sees %v", got)
		}
	})
}

func TestKey_StaysWhenOneMemberCannotFollow(t *testing.T) {
	cluster(t, 3, "", func(t *testing.T, f *Fabric, ds []*daemon) {
		time.Sleep(3 * time.Second)
		ring, old := ds[0].status().View.Ring, ds[0].keyFile()
		// n3 cannot write the file, because there is a directory in its place.
		if err := os.Remove(ds[2].dirs.GossipKey()); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(ds[2].dirs.GossipKey(), 0o700); err != nil {
			t.Fatal(err)
		}
		err := ds[0].call("POST", api.PathKey, api.KeyChange{}, nil)
		if err == nil || !strings.Contains(err.Error(), "n3 did not apply the key") {
			t.Errorf("got %v", err)
		}
		time.Sleep(2 * time.Second)
		for _, d := range ds[:2] {
			if d.keyFile() != old {
				t.Errorf("%s has changed its key", d.name)
			}
		}
		for _, d := range ds {
			if v := d.status().View; v.Ring != ring || len(v.Members) != 3 {
				t.Errorf("%s has view %s of %v", d.name, v.Ring, d.members())
			}
		}
	})
}

// together fails the test if any node has lost another one since the given ring.
func together(t *testing.T, ds []*daemon, ring api.RingID, what string) {
	t.Helper()
	for _, d := range ds {
		if v := d.status().View; v.Ring != ring || len(v.Members) != len(ds) {
			t.Errorf("%s: %s went from %s to %s with %v", what, d.name, ring, v.Ring, ids(&v))
		}
	}
}

// The user who asks for a change may press Ctrl-C at any moment.
func TestKey_ChangeSurvivesItsClient(t *testing.T) {
	for after := time.Millisecond; after < 40*time.Millisecond; after = after * 5 / 4 {
		cluster(t, 3, "", func(t *testing.T, f *Fabric, ds []*daemon) {
			time.Sleep(3 * time.Second)
			ring, old := ds[0].status().View.Ring, ds[0].keyFile()
			ctx, cancel := context.WithTimeout(t.Context(), after)
			err := ds[0].client.Call(ctx, "POST", api.PathKey, api.KeyChange{}, &api.KeyStatus{})
			cancel()
			time.Sleep(15 * time.Second)
			what := fmt.Sprintf("ended after %v (%v)", after, err)
			together(t, ds, ring, what)
			for _, d := range ds {
				if key := d.keyFile(); key == old || key != ds[0].keyFile() {
					t.Errorf("%s: %s has not changed its key as the others have", what, d.name)
				}
			}
			if err := ds[0].call("POST", api.PathKey, api.KeyChange{}, &api.KeyStatus{}); err != nil {
				t.Errorf("%s, the next change: %v", what, err)
			}
			time.Sleep(5 * time.Second)
			together(t, ds, ring, what+", after the next change")
		})
	}
}

// A node that was stopped in order while the key was changed has the old key as its first one.
func TestKey_NodeStoppedMeanwhileComesBack(t *testing.T) {
	for _, after := range []time.Duration{0, 2, 5, 8, 10, 12, 15, 20, 25, 30, 40, 60, 120} {
		cluster(t, 3, "", func(t *testing.T, f *Fabric, ds []*daemon) {
			time.Sleep(3 * time.Second)
			done := make(chan error, 1)
			go func() {
				done <- ds[0].client.Call(context.Background(), "POST", api.PathKey, api.KeyChange{}, &api.KeyStatus{})
			}()
			time.Sleep(after * time.Millisecond)
			ds[2].stop()
			err := <-done
			time.Sleep(time.Second)
			ds[2].start()
			time.Sleep(6 * time.Second)
			if got := ds[0].members(); len(got) != 3 {
				t.Errorf("stopped %d ms after the change (%v) began: n1 sees %v", after, err, got)
			}
			if err := ds[0].call("POST", api.PathKey, api.KeyChange{}, &api.KeyStatus{}); err != nil {
				t.Errorf("stopped after %d ms, the next change: %v", after, err)
			}
		})
	}
}
