package postgres

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/testport"
)

// What administrators set for their clients holds for the agent's connections too, unless the agent says otherwise.
func TestRepair_WhateverIsSetForClients(t *testing.T) {
	p := newPair(t)
	major, _ := strconv.Atoi(strings.TrimSpace(p.run("cat", p.own+"/PG_VERSION")))
	settings := "default_transaction_isolation=serializable\nsearch_path=''\n" // a replica refuses what is serializable
	t.Setenv("PGOPTIONS", `-c default_transaction_isolation=read\ committed`)  // for the test's own questions
	if major >= 17 {
		settings += "allow_alter_system=off\n"
	}
	p.set(settings)
	if err := appendFile(p.other+"/postgresql.conf", settings); err != nil {
		t.Fatal(err)
	}
	p.ask(otherNode, "select pg_reload_conf()")
	said := p.within(5*time.Minute, func(ctx context.Context, x postgreSQL) error {
		if err := x.repair(ctx, otherNode, ""); err != nil {
			return err
		}
		_, err := x.detach(ctx)
		_, byPsql := x.psql(ctx, []string{factsSQL})
		return errors.Join(err, byPsql, x.refuseWrites(ctx, true))
	})
	if strings.Contains(said, "copied") {
		t.Errorf("it was not rewound: %s", said)
	}
	p.replicates()
}

func TestSession_IsNotEndedWhileTheAgentWaits(t *testing.T) {
	p := newLone(t)
	if strings.TrimSpace(p.run("cat", p.own+"/PG_VERSION")) != "13" { // which has no such limit
		p.set("idle_session_timeout=1s\n")
	}
	p.start(p.own, "''")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		limit, err := x.sql(ctx, "select coalesce(current_setting('idle_session_timeout', true), '0')")
		if err == nil && limit != "0" {
			t.Errorf("the agent's connection is ended after %s without a question", limit)
		}
		return err
	})
}

// The contents of the database are replicated, so each of these failed the promotion on every server.
func TestFailover_NeedsNothingFromTheDatabase(t *testing.T) {
	c := newCluster(t, "", nodeA, nodeB)
	options := "-c role=none" // for the test's own sessions
	if c.readMajorVersion() >= 17 {
		options += " -c event_triggers=off"
		c.ask(nodeA, `create function refuse() returns event_trigger language internal as 'unique_key_recheck';
 create event trigger refuse on login execute function refuse()`)
	}
	t.Setenv("PGOPTIONS", options)
	c.ask(nodeA, `drop extension plpgsql; create role app; alter role postgres set role app;
 create function public.pg_promote(bool) returns bool language sql as 'select false';
 alter database postgres set search_path = public, pg_catalog; insert into t values (1)`)
	c.awaitAnswer(nodeB, "select count(*) from public.t", "1")
	c.powerOff(nodeA)
	c.promote(nodeB)
	c.expect(nodeB, "insert into t values (2) returning n", "2")
}

// A password with a backslash could not be set, and the paths of tablespaces arrived in another encoding.
func TestSession_KeepsTextAsItIs(t *testing.T) {
	p := newServer(t, strconv.Itoa(testport.Reserve(t)), "client_encoding=LATIN1\n", "--encoding=UTF8")
	if major, _ := strconv.Atoi(strings.TrimSpace(p.run("cat", p.own+"/PG_VERSION"))); major < 19 {
		p.set("standard_conforming_strings=off\n")
	}
	p.start(p.own, "''")
	p.within(time.Minute, func(ctx context.Context, x postgreSQL) error {
		statement := "select " + quote(`a\b`) + " || chr(246)"
		direct, err := x.sql(ctx, statement)
		byPsql, psqlErr := x.psql(ctx, []string{statement})
		if want := `a\bö`; direct != want || byPsql != want {
			t.Errorf("got %q and, from psql, %q; want %q", direct, byPsql, want)
		}
		return errors.Join(err, psqlErr)
	})
}
