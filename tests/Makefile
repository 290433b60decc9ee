# The long-running tests and benchmarks. The Makefile at the root includes this file; `make help-long` lists it.
ifndef SUITE
# Called in this directory: the recipes run from the root.
.DEFAULT_GOAL := help-long
.PHONY: $(MAKECMDGOALS) help-long
$(sort $(MAKECMDGOALS) help-long):
	@$(MAKE) --no-print-directory -C .. $@
else

FUZZTIME ?= 20s
SIMFUZZ  ?= 2000
SEED     ?= 1
RUNS     ?= 50

.PHONY: lab fuzz simfuzz bench stress histories replicas simulate store planted soak chaos databases qnetd watch live peers adopt systemd upgrade vm pictures web

lab: deps ## only the tests with real clusters
	$(SUITE) lab -race ./tests/lab/... ./tests/demo ./tests/bench

.PHONY: matrix
matrix: ## the fault matrix on real daemons: CELLS='two/unclean/*', PEER=1 on Pacemaker, LIST=1, NODES=n at once, RECORD=prune|add
	@tests/deps.sh $(if $(PEER),all,lab)
	@$(RELEASE) $(GO) test -c -o bin/lab/matrix.test ./tests/matrix
	@cd tests/matrix && exec ../../bin/lab/matrix.test -test.run '^TestCells$$' -cells '$(or $(CELLS),standard)' \
		-record '$(RECORD)' $(if $(PEER),-peer) $(if $(LIST),-names) $(if $(NODES),-nodes $(NODES))

fuzz: ## every fuzz target for FUZZTIME
	@for pkg in $$(grep -rl '^func Fuzz' --include='*_test.go' . | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -ho '^func Fuzz[A-Za-z0-9_]*' $$pkg/*_test.go | sed 's/func //'); do \
	    echo "== $$pkg $$f"; $(GO) test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 100x $$pkg || exit 1; done; done

simfuzz: ## the scheduler beside an installed crm_simulate on SIMFUZZ random clusters and as many changed cases, from seed SEED
	HOLDFAST_FUZZ=$(SIMFUZZ) HOLDFAST_FUZZ_SEED=$(SEED) $(SUITE) -v simfuzz -timeout 180m -run AreAnsweredAlike ./tests/peers/simfuzz

bench: ## figures as JSON lines, beside real Pacemaker where it is there; BENCH=name for one; BENCH=databases compares replicated databases, with RUNS=5 failures of each
	@tests/deps.sh bench
	@BENCH="$(BENCH)" $(GO) run ./tests/bench

pictures: ## the chart of failover times and the recording of the demo in docs/images, from real runs
	@tests/deps.sh bench
	@mkdir -p bin && $(RELEASE) $(GO) build -o bin/lab/ ./tests/pictures
	$(GO) run ./tests/bench failover-3 failover-2 | bin/lab/pictures chart >bin/lab/failover.svg
	$(RELEASE) $(GO) run ./tests/demo | bin/lab/pictures recording >bin/lab/demo.svg
	mv bin/lab/failover.svg bin/lab/demo.svg docs/images/

web: ## figures of the web interface: idle memory, failovers with 50 open pages, the overview of 2,000 resources
	HOLDFAST_WEB=1 $(SUITE) -v web -run TestFigures ./tests/web

stress: ## 0 lost members under load, beside real Corosync: STRESS_SECONDS, STRESS_LOADS, STRESS_CLASSES, STRESS_FAILURES, STRESS_NICE, STRESS_TOKEN
	@tests/deps.sh bench
	@$(GO) run ./tests/bench stress

histories: ## 10,000 simulated membership histories, and loss for an hour at each rate
	SIMNET_RUNS=$${SIMNET_RUNS:-10000} SIMNET_LOSS=$${SIMNET_LOSS:-1h} $(SUITE) -v histories -timeout 5h -run 'TestHistories|TestLoss|TestGradual|TestQuorumAge' ./tests/simnet

.PHONY: cpg-histories
cpg-histories: ## 10,000 simulated histories of process groups, and the planted mistakes
	HOLDFAST_HISTORIES=$${HOLDFAST_HISTORIES:-10000} $(SUITE) -v cpg-histories -timeout 1h ./corosyncd/internal/vsync

replicas: ## 20,000 simulated histories of replicated services, from number FIRST on: no acknowledged write is lost
	HOLDFAST_FIRST=$(FIRST) HOLDFAST_HISTORIES=$${HOLDFAST_HISTORIES:-20000} $(SUITE) -v replicas -timeout 2h -run TestHistories ./resource-agents/arbitration

simulate: SEEDS ?= 20000
simulate: ## SEEDS=n simulated clusters with random faults, from seed FIRST on (with a grace period from 500000000 on, with remote nodes from 1000000000 on; add 300000000 for bursts of faults, 400000000 for a power switch that never works); SEED=n shows one of them, with EVENTS=1,2 only these of its faults, with INPUTS=folder what its schedulers get
	SIMULATE_SEEDS=$(SEEDS) SIMULATE_FIRST=$(FIRST) SIMULATE_SEED=$(if $(filter command,$(origin SEED)),$(SEED)) SIMULATE_EVENTS=$(EVENTS) SIMULATE_INPUTS=$(abspath $(INPUTS)) $(SUITE) -v simulate -timeout 24h -run 'TestHistories$$' ./tests/cluster

store: SEEDS ?= 2000
store: ## SEEDS=n histories of the configuration store with faulty disks and networks, from seed FIRST on
	STORE_SEEDS=$(SEEDS) STORE_FIRST=$(FIRST) \
		$(SUITE) -v store -timeout 4h -run 'TestHistories$$' ./crmd/store

planted: ## mistakes that are planted in simulated clusters, and by which seed each one is found
	SIMULATE_PLANTED=1 $(SUITE) -v planted -timeout 4h -run 'TestPlanted$$' ./tests/cluster

.PHONY: guards
guards: ## each safety guard of the real daemons is removed in turn, and its test must fail; GUARD=pattern selects rows
	HOLDFAST_GUARDS=1 $(RELEASE) $(SUITE) -v guards -timeout 1h -run 'TestGuards/($(GUARD))' ./tests/guards

soak: DAYS ?= 24
soak: MINUTES ?= 120
soak: deps ## nothing grows in DAYS=24 simulated days of changes and faults, nor in MINUTES=120 of real daemons
	SIMULATE_DAYS=$(DAYS) $(SUITE) -v soak -timeout 24h -run TestSoak ./tests/cluster
	HOLDFAST_SOAK=$(MINUTES) $(SUITE) -v soak -timeout 48h -run TestSoak ./tests/chaos

chaos: deps build ## 50 link cuts of two nodes with each kind of fence device, slow ones too, 50 kills -9 of daemons under load, RUNS=n; with MINUTES=60 random faults for that long while clients write, SEED=n, REMOTES=n remote nodes
	$(if $(MINUTES),HOLDFAST_MINUTES=$(MINUTES) HOLDFAST_REMOTES=$(REMOTES) $(if $(filter command,$(origin SEED)),HOLDFAST_SEED=$(SEED)) $(SUITE) -v chaos -race -timeout 48h ./tests/chaos,\
	HOLDFAST_RUNS=$(RUNS) $(SUITE) -v chaos -race -timeout 4h ./tests/failover)
	HOLDFAST_RUNS=$(RUNS) $(SUITE) -v chaos-forecast -race -timeout 4h -run TestSingleFaults ./tests/chaos

databases: RUNS = 30
databases: deps ## RUNS random faults of a real PostgreSQL under writers, from power cuts to a DBA's acts: no acknowledged write is lost, and the archive is whole
	HOLDFAST_RUNS=$(RUNS) $(SUITE) -v databases -race -timeout 4h ./tests/databases

qnetd: RUNS = 20
qnetd: deps build ## two nodes and a quorum device server, every fault RUNS times, with Debian's server and ours
	HOLDFAST_RUNS=$(RUNS) $(SUITE) -v qnetd -race -timeout 60m ./tests/qnetd

watch: deps build ## what is seen, told apart and throttled on starved nodes, the last beside Pacemaker; RUNS=n, LOAD=5m
	HOLDFAST_RUNS=$(or $(RUNS),20) HOLDFAST_LOAD=$(or $(LOAD),5m) $(SUITE) -v watch -timeout 60m ./tests/observe
	BENCH_LOAD=$(or $(LOAD),5m) $(GO) run ./tests/bench overload

live: RUNS = 20
live: deps build ## the same random steps of an administrator on a Pacemaker cluster and on ours, RUNS=n sequences from seed SEED; each difference with the fewest steps
	HOLDFAST_LIVE=$(RUNS) HOLDFAST_LIVE_SEED=$(SEED) HOLDFAST_LIVE_SHRINK=3600 $(SUITE) -v live -timeout 48h ./tests/peers/live

peers: ## the drop-in commands beside Pacemaker's own, and under pcs and crmsh, every case
	@tests/deps.sh all
	HOLDFAST_PEERS=all $(SUITE) peers -race -timeout 30m ./tests/peers/... ./tests/clients

.PHONY: geo
geo: ## a ticket changes site with real boothd, also with a second fault: a lost DC, restarts of crmd, no quorum
	@tests/deps.sh all
	HOLDFAST_GEO=1 $(SUITE) -v geo -race -timeout 1h ./tests/geo

adopt: RUNS = 20
adopt: ## clusters of two and three nodes change from Pacemaker to Holdfast and back RUNS times under a client, and with a fault in each step
	@tests/deps.sh all
	HOLDFAST_ADOPT=1 HOLDFAST_RUNS=$(RUNS) $(SUITE) -v adopt -race -timeout 12h ./tests/adopt

systemd: RUNS = 5
systemd: ## hosts with the real systemd and the deb: Ansible, rolling upgrade from 0de2ac97, restarts and reboots under a client; a cluster of pcs with sbd is adopted and returned RUNS times, with reboots
	@tests/deps.sh all
	HOLDFAST_SYSTEMD=1 HOLDFAST_RUNS=$(RUNS) $(SUITE) -v systemd -race -p 1 -timeout 2h -run 'TestHosts_|ClusterOfPCS|TestLifecycle' ./tests/systemd ./tests/adopt

.PHONY: debian13 release-test
debian13: .tools/nfpm ## on Debian 13 with Pacemaker 3: install, adoption and return, package swap, autoremove, reboots, failover, uninstall
	@tests/deps.sh debian13
	@$(RELEASE) $(GO) mod download
	HOLDFAST_SYSTEMD=1 $(RELEASE) tests/trixie.sh $(GO) run ./tests/internal/suite -strict -v debian13 -timeout 1h \
		-parallel 1 -run 'TestLifecycle|TestPage' ./tests/adopt

release-test: ## make release gives the same bytes twice; its rpms replace stand-ins of Pacemaker's in a scratch root, and upgrade
	@tests/deps.sh release-test
	HOLDFAST_RELEASE=1 $(RELEASE) $(SUITE) -v release-test -timeout 1h ./tests/internal/release

upgrade: deps ## clusters of commits a84c57c, 0de2ac97 and 9a184aae are upgraded, stopped and node by node, and work with both versions
	HOLDFAST_UPGRADE=1 $(SUITE) -v upgrade -race -timeout 60m ./tests/upgrade

vm: ## watchdogs, IPMI, reservations, volume groups, GFS2, memory snapshots, the package, systemd and bad networks on virtual machines with Debian's kernel, by qemu; IDLE=5m and LOAD=5m without a reset, LOSS=1m in each network, CUTS=2 of the link with reservations, REBOOTS=2 of an installed node
	@tests/deps.sh vm
	@$(MAKE) -s packages ARCHS=amd64 FORMATS=deb
	HOLDFAST_VM=1 HOLDFAST_VM_REBOOTS=$(REBOOTS) HOLDFAST_VM_CUTS=$(CUTS) HOLDFAST_VM_IDLE=$(IDLE) HOLDFAST_VM_LOAD=$(LOAD) HOLDFAST_VM_LOSS=$(LOSS) $(SUITE) $(STRICT) -v vm -race -timeout 3h -parallel 3 ./tests/vm

endif
