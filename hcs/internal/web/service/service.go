// Package service runs the web interface of a node: the broker as root, and the web server in a jail.
//
// Goroutines, all joined before Run returns: the loop, which follows the cluster file and the certificate, the two
// socket servers, the reader of views, the exchange of logins, the idle timer, the watchdog, and one that waits for
// the web server's process.
package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/broker"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
)

const (
	checkInterval = 250 * time.Millisecond
	// recheckInterval is how often the certificate is checked although the cluster file is the same.
	recheckInterval = 30 * time.Second
	// retryInterval is the backoff after the web server has failed.
	retryInterval = 2 * time.Second
	// linger is how long the service stays while [web] is off. systemd does not start it again for a change of the
	// cluster file that happens while it exits, and changes come in bursts.
	linger = 5 * time.Second
)

// Service is the root process.
type Service struct {
	Dirs paths.Dirs
	// Program is the path of hcs.
	Program string
	Log     *slog.Logger

	logins *logins.Store
	broker *broker.Broker
	server *server
	// problem was logged last.
	problem string
}

// Run serves until ctx ends, or until the cluster file has no [web].
func (s *Service) Run(ctx context.Context) error {
	defer interrupt.Hold(ctx)()
	lowerPriority()
	state := s.Dirs.State("web")
	if err := errors.Join(os.MkdirAll(state, 0o700), makeJail(s.Dirs)); err != nil {
		return fmt.Errorf("cannot start the web interface: %w", err)
	}
	var err error
	if s.logins, err = logins.Open(filepath.Join(state, "logins.json")); err != nil {
		return err
	}
	s.broker = broker.New(broker.Config{Dirs: s.Dirs, Logins: s.logins, Run: broker.NewProcessRunner(s.Program),
		Lookup: broker.LookupAccount, Log: s.Log})
	admins, err := ipc.ListenAdmins(protocol.AdminSocket(s.Dirs), s.Log)
	if err != nil {
		return err
	}
	defer admins.Close()
	jailed, err := ipc.Listen(filepath.Join(jailDir(s.Dirs), brokerSocket), 0o666)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	activity := newActivity()
	alive := make(chan struct{})
	group.Go(func() error { return ipc.Serve(ctx, admins, activity.track(s.broker.AdminHandler()), s.Log) })
	group.Go(func() error { return ipc.Serve(ctx, jailed, activity.track(s.broker.Handler(ctx)), s.Log) })
	group.Go(func() error {
		s.broker.FollowViews(ctx)
		return nil
	})
	group.Go(func() error {
		s.broker.ReplicateLogins(ctx)
		return nil
	})
	group.Go(func() error {
		activity.releaseWhenIdle(ctx, s.broker.ExpireCache)
		return nil
	})
	group.Go(func() error {
		sdnotify.Report(ctx, func(ctx context.Context) bool {
			select {
			case <-alive:
				return true
			case <-ctx.Done():
				return false
			}
		})
		return nil
	})
	s.loop(ctx, alive)
	cancel()
	return group.Wait()
}

func (s *Service) loop(ctx context.Context, alive chan<- struct{}) {
	defer s.stopServer()
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	var seen os.FileInfo
	var next, changed time.Time
	enabled := true
	for {
		info, _ := os.Stat(s.Dirs.ClusterFile()) // reconcile reports the error
		if (info == nil) != (seen == nil) || info != nil && !info.ModTime().Equal(seen.ModTime()) || changed.IsZero() {
			seen, changed, next = info, time.Now(), time.Time{}
		}
		if time.Now().After(next) {
			enabled, next = s.reconcile(), time.Now().Add(recheckInterval)
			if s.problem != "" {
				next = time.Now().Add(retryInterval)
			}
		}
		if !enabled && time.Since(changed) > linger {
			return
		}
		var exited <-chan struct{}
		if s.server != nil {
			exited = s.server.exited
		}
		select {
		case <-tick.C:
		case alive <- struct{}{}:
		case <-exited:
			s.Log.Warn("the web server exited; restarting it", "err", s.server.err)
			s.broker.SetSite(protocol.Site{Problem: fmt.Sprintf("the web server exited: %v", s.server.err)})
			s.server, next = nil, s.server.started.Add(retryInterval)
		case <-ctx.Done():
			return
		}
	}
}

// reconcile makes the web server match the cluster file, and reports whether the interface is enabled.
func (s *Service) reconcile() (enabled bool) {
	site, enabled, err := s.applyFile()
	if err != nil {
		site.Problem = err.Error()
	}
	if site.Problem != s.problem && err != nil {
		s.Log.Warn("cannot serve the web interface as configured", "err", err)
	}
	s.problem = site.Problem
	s.broker.SetSite(site)
	return enabled
}

func (s *Service) applyFile() (site protocol.Site, enabled bool, err error) {
	text, err := os.ReadFile(s.Dirs.ClusterFile())
	var file *clusterfile.File
	if err == nil {
		if file, err = clusterfile.Parse(s.Dirs.ClusterFile(), text); err != nil {
			// The parser's message may quote a secret, and every member of haclient can read the problem.
			return site, true, fmt.Errorf("%s is invalid; see hcs plan", s.Dirs.ClusterFile())
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return site, true, err
	}
	if file == nil || file.Web.Listen == "" {
		s.stopServer()
		_, err := s.logins.Revoke(time.Now(), func(protocol.Login) bool { return true })
		return site, false, err
	}
	site.Settings = file.Web
	identity, err := pki.Load(s.Dirs.PKI())
	if err != nil {
		return site, true, err
	}
	self := file.Node(identity.Name)
	if self == nil {
		s.stopServer()
		return site, true, fmt.Errorf("%s is not a node of the cluster", identity.Name)
	}
	site.Cluster, site.Node = identity.Cluster, self.Name
	for i := range file.Nodes {
		if url := file.Web.URL(&file.Nodes[i]); url != file.Web.URL(self) {
			site.Peers = append(site.Peers, protocol.Peer{Node: file.Nodes[i].Name, URL: url})
		}
	}
	want := serverConfig{Cluster: site.Cluster, Node: self.Name, Address: file.Web.Address(self),
		Jail: jailDir(s.Dirs)}
	// With an unusable certificate, as in the middle of its renewal, a running server keeps its old one.
	want.Certificate, err = loadCertificate(s.Dirs, file, self, identity, time.Now())
	if s.server != nil && (err == nil && !reflect.DeepEqual(s.server.config, want) ||
		s.server.config.Address != want.Address) {
		s.stopServer()
	}
	if s.server == nil && err == nil {
		if s.server, err = startServer(s.Program, want); err == nil {
			s.Log.Info("started the web server", "url", file.Web.URL(self))
		}
	}
	if s.server != nil {
		site.URL, site.Fingerprint = file.Web.URL(self), s.server.config.Certificate.Fingerprint
	}
	return site, true, err
}

func (s *Service) stopServer() {
	if s.server != nil {
		s.server.stop()
		s.server = nil
	}
}
