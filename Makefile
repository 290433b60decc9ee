# Holdfast. `make` lists what can be made.
GO      ?= go
PREFIX  ?= /usr
SBINDIR ?= $(PREFIX)/sbin
OCFDIR  ?= $(PREFIX)/lib/ocf
# Where pcs and crmsh look for Pacemaker's daemons.
DAEMONDIR ?= $(PREFIX)/$(if $(wildcard /etc/redhat-release),libexec,lib)/pacemaker
LIBEXECDIR ?= $(PREFIX)/libexec/holdfast
FIREWALLDDIR ?= $(PREFIX)/lib/firewalld/services
LIBDIR  ?= $(PREFIX)/lib/holdfast
UNITDIR ?= /lib/systemd/system
MANDIR  ?= $(PREFIX)/share/man
DOCDIR  ?= $(PREFIX)/share/doc/holdfast
# Where the programs are that are installed, maybe of another architecture, and the hcs that installs them.
BIN     ?= bin
HCS     ?= bin/hcs
STATICCHECK = .tools/staticcheck
APIDIFF = .tools/apidiff
# The settings of `make build`. With them, other targets reuse what it has compiled.
RELEASE = CGO_ENABLED=0 GOFLAGS="$$($(GO) env GOFLAGS) -trimpath"
# SUITE runs tests and counts the results. Under CI, STRICT fails a run for a skip that tests/skips.toml does not list.
SUITE = CGO_ENABLED=0 $(GO) run -trimpath ./tests/internal/suite
STRICT = $(if $(CI),-strict)
# Where `make deps` puts Go, and Pacemaker's commands to compare with, on a machine that has none.
export PATH := $(CURDIR)/.tools/go/bin:$(PATH):/usr/local/go/bin:$(CURDIR)/.tools/peer/usr/sbin

.PHONY: help help-long check test test-all race lint demo play build install install-node install-commands install-remote packages release deps clean

LIST_TARGETS = awk -F ':.*\#\# ' '/^[a-z-]+:.*\#\# / { printf "%-17s %s\n", $$1, $$2 }'

help: ## this list
	@$(LIST_TARGETS) Makefile

help-long: ## list the long-running tests and benchmarks
	@$(LIST_TARGETS) tests/Makefile

check: ## unit tests and the architecture rules; needs only Go
	@$(SUITE) check

test: ## check, plus a few real clusters; installs what it needs
	@tests/deps.sh test
	@$(SUITE) test

test-all: ## every test, the concurrent ones with the race detector, and the comparisons with the peers
	@tests/deps.sh all
	@$(SUITE) $(STRICT) test-all

race: test-all

lint: $(STATICCHECK) $(APIDIFF) ## gofmt, go vet, staticcheck, line width, Go API compatibility
	@files=$$(git ls-files -co --exclude-standard '*.go' | xargs gofmt -l); test -z "$$files" || { echo "run gofmt on:" $$files; exit 1; }
	tests/linewidth.sh
	$(RELEASE) $(GO) vet ./...
	$(RELEASE) $(STATICCHECK) ./...
	tests/apidiff.sh $(APIDIFF)
	@if command -v govulncheck >/dev/null && curl -sfm 5 -o /dev/null https://vuln.go.dev/index/db.json; then govulncheck ./...; else echo "govulncheck: not installed, or its database cannot be reached"; fi

build: ## every program, and every drop-in name, under bin/
	@tests/deps.sh demo
	@mkdir -p bin
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '-s -w' -o bin/ ./cmd/...
	@for program in holdfast-tools holdfast-offline; do for name in $$(bin/$$program --list); do ln -sf $$program bin/$$name; done; done

install: install-node install-commands ## install both parts below, into DESTDIR and PREFIX

# What is installed where is listed in hcs/setup.
SETUP = $(HCS) node setup --overwrite --root "$(DESTDIR)/" \
	--dirs "sbin=$(SBINDIR),lib=$(LIBDIR),ocf=$(OCFDIR),daemon=$(DAEMONDIR),unit=$(UNITDIR),share=$(PREFIX)/share,man=$(MANDIR),doc=$(DOCDIR)" \
	--dirs "libexec=$(LIBEXECDIR),firewalld=$(FIREWALLDDIR)"

install-node: build ## what a node needs: daemons, hcs, agents, units, man pages
	$(SETUP) --bin-dir "$(BIN)"

install-commands: build ## the drop-in commands under the names of Pacemaker's and Corosync's
	$(SETUP) --commands=only

install-remote: build ## only what a remote node needs: holdfast-remote, its unit, agents, commands
	$(SETUP) --remote --bin-dir "$(BIN)"

packages: build ## deb and rpm for amd64 and arm64 below dist/, as an apt and a dnf repository
	@FORMATS="$(FORMATS)" tests/deps.sh packages
	GO="$(GO)" conf/packages/build.sh $(VERSION)

release: build ## the packages and archives of this commit below dist/, reproducibly, with checksums and licences
	@FORMATS="$(FORMATS)" tests/deps.sh packages
	GO="$(GO)" conf/packages/release.sh

# A linter reads no newer Go than it was built with, so it is rebuilt when go.mod changes.
$(STATICCHECK): go.mod
	@tests/deps.sh demo
	$(RELEASE) GOBIN=$(CURDIR)/.tools $(GO) install honnef.co/go/tools/cmd/staticcheck@v0.8.2

.tools/nfpm:
	@tests/deps.sh demo
	$(RELEASE) GOBIN=$(CURDIR)/.tools $(GO) install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1

$(APIDIFF): go.mod
	@tests/deps.sh demo
	$(RELEASE) GOBIN=$(CURDIR)/.tools $(GO) install golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

demo: ## fail over a web server on this machine, and print the timeline; KEEP=1 keeps the cluster up for a browser
	@tests/deps.sh demo
	@$(RELEASE) $(GO) run ./tests/demo $(if $(KEEP),-keep)

play: ## three machines in namespaces and a prompt, to try the README
	@tests/deps.sh play
	@$(RELEASE) $(GO) run ./tests/lab/cmd -bare 3

deps:
	@tests/deps.sh lab

clean: ## remove what make has built or downloaded
	rm -rf bin dist .tools

include tests/Makefile
