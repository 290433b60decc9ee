package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// hungPrimary stops the postmaster of a primary with SIGSTOP, and measures the time until another server commits.
func hungPrimary(ctx context.Context, b *bench) error {
	h, ok := b.stack.(*holdfast)
	if !ok {
		return nil
	}
	if why := postgres.Missing(); why != "" {
		return errors.New(why)
	}
	defer h.down() // the next scenario must not inherit the database
	if err := configure(ctx, h, ""); err != nil {
		return err
	}
	first := h.cluster.Nodes()[0]
	if err := postgres.Init(ctx, first, ""); err != nil {
		return err
	}
	create := fmt.Sprintf("database create shop pgdata=%s bindir=%s --ip %s", postgres.Data, postgres.Programs(),
		h.vip())
	if err := runHCS(ctx, h, first.Name, create); err != nil {
		return err
	}
	for i := range b.repeats {
		ms, err := hangPrimary(ctx, h)
		if err != nil {
			return fmt.Errorf("repeat %d: %w", i+1, err)
		}
		b.add("hung-primary", "ms", ms)
		if err := runHCS(ctx, h, first.Name, "resource cleanup shop"); err != nil {
			return err
		}
	}
	return nil
}

func hangPrimary(ctx context.Context, h *holdfast) (ms float64, err error) {
	err = poll(ctx, "all servers replicate", 3*time.Minute, 300*time.Millisecond, func() (bool, error) {
		out, err := run(ctx, h, h.nodes()[0], "", "hcs", "database", "status")
		return strings.Count(out, " yes ") == len(h.nodes()), fmt.Errorf("%s%v", out, err)
	})
	if err != nil {
		return 0, err
	}
	const write = "create table if not exists t (i int); insert into t values (1)"
	if _, err := postgres.Ask(ctx, h.vip().String(), write); err != nil {
		return 0, err
	}
	victim := postgres.Primary(ctx, h.cluster.Nodes())
	if victim == nil {
		return 0, errors.New("there is no primary")
	}
	time.Sleep(5*time.Second + rand.N(time.Second)) // anywhere between two samples
	began := time.Now()
	if _, err := victim.Exec(ctx, "sh", "-c", "kill -STOP $(head -1 "+postgres.Data+"/postmaster.pid)"); err != nil {
		return 0, err
	}
	err = poll(ctx, "another server commits", recoverTimeout, 10*time.Millisecond, func() (bool, error) {
		attempt, cancel := context.WithTimeout(ctx, 250*time.Millisecond) // the stopped server never answers
		defer cancel()
		conn, err := postgres.Connect(attempt, h.vip().String())
		if err != nil {
			return false, err
		}
		defer conn.Close(ctx)
		commit, cancel := context.WithTimeout(ctx, recoverTimeout)
		defer cancel()
		_, err = postgres.Query(commit, conn, write)
		return err == nil, err
	})
	ms = since(began, time.Now())
	if err == nil && postgres.Primary(ctx, h.cluster.Nodes()) == victim {
		err = errors.New("the primary stayed on " + victim.Name)
	}
	return ms, err
}
