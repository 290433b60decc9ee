package crmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// bootstrapFile, when it is in crmd's state directory, makes a node without a configuration log begin a new
// one. `hcs cluster init` writes it: one voter's name a line. It is removed when the cluster has begun.
const bootstrapFile = "bootstrap"

// bootstrapCIB, beside it, is the configuration with which the cluster begins; without this file it begins with an empty one. A cluster that
// takes over running resources has to know them from the first moment.
const bootstrapCIB = "bootstrap.xml"

// bootstrap begins a new cluster, if that is asked for, and makes sure that a leader finds a configuration.
func (r *raft) bootstrap(ctx context.Context, dirs paths.Dirs) error {
	marker := filepath.Join(dirs.State("crmd"), bootstrapFile)
	raw, err := os.ReadFile(marker)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot bootstrap the cluster: %w", err)
	}
	if err := r.storeRuns(ctx); err != nil {
		return nil // the daemon ends
	}
	if r.store.Status().Fresh {
		if err := r.store.Bootstrap(ctx, strings.Fields(string(raw))...); err != nil {
			return fmt.Errorf("cannot bootstrap the cluster: %w", err)
		}
	}
	for r.store.Document() == nil || r.store.File().Text == "" {
		if r.store.Status().Ready {
			if err := r.firstContent(ctx, dirs); err != nil {
				r.log.Warn("cannot write the initial configuration yet", "err", err)
			}
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return nil
		}
	}
	for _, path := range []string{filepath.Join(dirs.State("crmd"), bootstrapCIB), marker} {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			r.log.Warn("cannot delete a bootstrap file; will retry at the next start", "err", err)
		}
	}
	return nil
}

func (r *raft) storeRuns(ctx context.Context) error {
	for r.store.Status().Role == store.Stopped {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// firstContent writes what a new cluster begins with: a configuration and this node's cluster file.
func (r *raft) firstContent(ctx context.Context, dirs paths.Dirs) error {
	if r.store.Document() == nil {
		doc, err := firstDocument(filepath.Join(dirs.State("crmd"), bootstrapCIB))
		if err != nil {
			return err
		}
		change := content.Replace{Base: content.NoDocument, Doc: doc}
		if err := r.store.ProposeFor(ctx, clusterRequest(r.node, "create the cluster"), change); err != nil {
			return err
		}
	}
	if r.store.File().Text != "" {
		return nil
	}
	text, err := os.ReadFile(dirs.ClusterFile())
	if err != nil {
		return err
	}
	change := content.SetFile{File: content.File{Version: 1, Text: string(text)}}
	return r.store.ProposeFor(ctx, clusterRequest(r.node, "create the cluster"), change)
}

// firstDocument reads the first configuration, which is empty without a file.
func firstDocument(path string) (*cibxml.Element, error) {
	doc := cib.Empty("")
	text, err := os.ReadFile(path)
	if err == nil {
		if doc, err = cibxml.Parse(string(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return doc.WithChild(doc.Child("status"), nil), nil
}
