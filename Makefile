# `make help` lists the targets. Each target installs what it needs: Debian packages with .ci/deps (apt), and Go modules.

SHELL       := /bin/bash
GO          ?= go
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
TESTSUM     := gotest.tools/gotestsum@v1.13.0
FUZZTIME    ?= 5s
VERSION     ?= $(shell .ci/version)
REVISION    := $(shell .ci/revision)
LDFLAGS     := -s -w -X github.com/prometheus/common/version.Version=$(VERSION) -X github.com/prometheus/common/version.Revision=$(REVISION)

# The programs have no debug data, so the compiler need not make it. That and fewer garbage collections shorten the first build.
COMPILE     := -trimpath -gcflags=all=-dwarf=false
BUILD        = env GOGC=400 $(GO) build $(COMPILE) -ldflags '$(LDFLAGS)' -o bin/

# Long tests end with the make command that started them, also if it is killed.
TIED        := $(if $(filter 0,$(MAKELEVEL)),.ci/tied)

.DEFAULT_GOAL := help
.PHONY: recordings help build deb release check test test-all stages lint vet staticcheck python short main-labs static long other-labs race goceph test-on chaos fuzz soak bench demo demo-empty demo-down rules docs dashboards dashboards-table pictures page-pictures clean

help: ## list the targets
	@awk -F ':[^#]*## ' '/^[a-z-]+:.*## / { printf "%-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build bin/quorate and bin/quorate-lab
	@.ci/deps build
	$(BUILD) ./cmd/*/
	@! bin/quorate-sim status >/dev/null 2>&1 || echo 'The simulated demo is still running. Its commands now begin with bin/quorate-sim, not bin/quorate-lab.'

deb: build ## build the Debian package bin/quorate_VERSION_ARCH.deb for the Debian release of this machine
	@.ci/licences >bin/LICENSES.txt
	@bin/quorate-deb bin/quorate bin/LICENSES.txt '$(VERSION)' bin '$(REVISION)'

release: ## write a release into dist/: a Debian package for Proxmox VE 8 and 9, programs for other machines, checksums
	@.ci/release '$(VERSION)' '$(REVISION)'

# Tests, and the programs that they build, use the packages that `make demo` and `make build` have compiled.
stages lint vet staticcheck api core-tests core-rules short static long main-labs other-labs race mutants bench: export GOFLAGS = $(TESTFLAGS)
TESTFLAGS   := $(filter-out $(COMPILE),$(shell $(GO) env GOFLAGS 2>/dev/null)) $(COMPILE)

# Runs targets one after the other, so that no lab shares the cores with other tests. Beside a lab, only the next one links its programs.
STAGES       = @$(TIED) $(MAKE) --no-print-directory stages LIST='$(1)'

stages:
	@for stage in $(LIST); do \
	  echo "== make $$stage"; begun=$$SECONDS; \
	  $(MAKE) --no-print-directory $$stage || exit 1; \
	  echo "== make $$stage took $$((SECONDS - begun)) s"; \
	done

test: ## test the way from a fault to its message, also on real daemons; without root, only test-simulated
ifeq ($(shell id -u),0)
	@.ci/deps build lab
	$(call STAGES,core-tests core-rules main-labs)
else
	@echo 'Without root, only the simulated demo is tested. For the other tests, run "make test" as root on Debian 12.'
	@$(MAKE) --no-print-directory test-simulated
endif

.PHONY: core-tests core-rules test-simulated needs-root

# `make test` runs only the tests that are named here, and those of main-labs. No pattern matches packages, so a new one is not added by accident.
SOURCES     := ./internal/source ./internal/source/corosync ./internal/source/ceph ./internal/source/qemu ./internal/source/linkprobe \
               ./internal/source/netports ./internal/source/guestproc ./internal/source/hardware ./internal/source/boot/bootreason ./internal/source/boot/bootwatch \
               ./internal/pve/watch ./internal/pve/migration
COLLECTOR   := ./collector
VERDICT     := ./internal/cluster ./internal/cluster/faults
PAGE        := ./internal/exporter/server
RELAY       := ./internal/pager/relay

core-tests:
	QUORATE_SEED=$${QUORATE_SEED:-1} GOGC=400 $(GO) test -vet=off -p 4 -short $(SOURCES) $(COLLECTOR) $(VERDICT) $(PAGE) $(RELAY)

# The files of alerts/tests for quorum, PGs, HA and migrations; the inhibitions; and that alerts/rules is generated from alerts/source.
RULEFILES   := ^TestRulesPassTheirTests$$/^(quorum|ceph-pg|ha|migration)[-_]
INHIBITIONS := ^TestAlertmanagerTellsTheCause$$
GENERATED   := ^TestRulesAreCurrent$$

core-rules:
	QUORATE_LAB=required GOGC=400 $(GO) test -vet=off -run '$(RULEFILES)|$(INHIBITIONS)|$(GENERATED)' ./alerts ./internal/rulegen

needs-root:
	@[ "$$(id -u)" = 0 ] || { echo 'The tests on real daemons need root on Debian 12. "make test" and "make check" work without root.' >&2; exit 1; }

test-simulated: ## test the simulated demo as a normal user; needs only Go
	GOFLAGS='$(TESTFLAGS)' GOGC=400 CGO_ENABLED=0 $(GO) test -vet=off -count=1 ./cmd/quorate-lab/quorate-sim

test-all: needs-root test ## run `make test`, lint, and all other tests, also on real daemons
	$(call STAGES,lint test-simulated static long other-labs)

check: ## run lint, and the tests that need no daemons
	@.ci/deps build
	$(call STAGES,lint short)

lint: vet staticcheck python ## run gofmt, go vet, staticcheck, pyflakes and mypy, and compare the Go API with the released one

vet: api
	@out=$$(gofmt -l $$(git ls-files -co --exclude-standard '*.go')); [ -z "$$out" ] || { echo "gofmt -w needed: $$out"; exit 1; }
	GOGC=400 $(GO) vet ./...

staticcheck:
	$(GO) run $(STATICCHECK) ./...

# The writer of the drills is checked when it has changed. The modules of Ceph have no types.
WRITER      := internal/command/drill/rbdwriter/writer.py

python: bin/.writer-checked

bin/.writer-checked: $(WRITER) Makefile
	@.ci/deps python
	pyflakes3 $(WRITER)
	/usr/bin/mypy --check-untyped-defs --no-strict-optional --ignore-missing-imports --cache-dir=/dev/null $(WRITER)
	@mkdir -p bin && touch $@

.PHONY: api api-snapshot
APITEST     := GOGC=400 $(GO) test -vet=off -count=1 ./internal/test/goapi -run '^TestTheReleasedAPIStillWorks$$'

api: ## check that no exported Go name of a release was removed or changed
	@.ci/deps build
	$(APITEST)

api-snapshot: ## add the current exported Go names to those that `make api` checks
	@.ci/deps build
	$(APITEST) -update

short:
	QUORATE_SEED=$${QUORATE_SEED:-1} $(GO) test -vet=off -p 4 -short ./...

static: ## test the program without the libraries of corosync and Ceph
	CGO_ENABLED=0 $(GO) test -short -vet=off -run '^Test(Help|Wrong|Check|It|BuildWithoutCgo)' ./cmd/quorate ./internal/source/corosync

# Tests on real daemons wait most of the time. internal/test/lab limits the number of labs that run at the same time.
LABTEST     := QUORATE_LAB=required GOGC=400 $(TIED) $(GO) test -vet=off -p 4 -parallel 4 -timeout 60m

# The name of each test with a lab begins with TestLab. These two prove the main job: build a cluster, install Quorate, lose a node,
# get the message. Go cannot know that a test depends on a program that it builds, so no result comes from the cache.
TOUR        := ^TestLabTour$$
MAINJOB     := ^TestLabTheMainJob$$
LABPACKAGES  = $(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestLab' .)))

.PHONY: lab-main-job lab-tour

main-labs:
	@$(TIED) $(MAKE) --no-print-directory -j 2 lab-main-job lab-tour

lab-tour:
	$(LABTEST) -count=1 -run '$(TOUR)' ./internal/test/democheck

lab-main-job:
	$(LABTEST) -count=1 -run '$(MAINJOB)' ./internal/test/acceptance

other-labs:
	$(LABTEST) -count=1 -run '^TestLab' -skip '$(TOUR)|$(MAINJOB)' $(LABPACKAGES)

# `make test-all` has run the RULEFILES in core-rules.
long:
	$(LABTEST) -skip '^TestLab|$(RULEFILES)' ./...

goceph: ## test the build with go-ceph in place of the own binding of librados
	@.ci/deps build lab
	$(GO) vet -tags goceph ./internal/source/ceph ./cmd/quorate
	QUORATE_SOAK=1 $(LABTEST) -tags goceph ./internal/source/ceph

# The race detector makes tests several times slower. So it runs those without daemons, and a few of the whole provisionings, rolling
# updates and drills.
# Left out are tests that only drive other programs (promtool, the built quorate). `make soak` runs all of them with it.
NORACE      := /(alerts|dashboards|cmd/quorate|internal/command/(rolling|drill)|internal/test/(acceptance|chaos|opchaos|goapi|provisionproof))$$
RACEWHOLE   := ^Test(ApplyBuildsTheHomelab|AnInstalledPager)
RACEUPDATES := ^TestRollingUpdate(|ChecksAllNodesFirst|RebootsOnceAfterAnInterrupt|ContinuesAfterTheRebootOfItsOwnNode)$$
RACEDRILLS  := ^Test(GoldenPath|(OSD|Link|Storage)Drill$$|Interrupted|Load|LossDuringAMigration|DisconnectPasses)

race: ## run the tests again with the race detector, for all packages that start goroutines
	@.ci/deps build lab
	$(LABTEST) -race -short $$($(GO) list ./... | grep -vE '$(NORACE)')
	$(LABTEST) -race -run '$(RACEWHOLE)' ./cmd/quorate ./internal/test/provisionproof
	$(LABTEST) -race -short -run '$(RACEUPDATES)|$(RACEDRILLS)' ./internal/command/rolling ./internal/command/drill

test-on: ## run the tests on another Debian release: make test-on RELEASE=trixie [PACKAGES=./internal/test/lab]
	@[ -n "$(RELEASE)" ] || { echo "usage: make test-on RELEASE=bookworm|trixie|forky [PACKAGES=./internal/test/lab]"; exit 2; }
	@.ci/deps build root
	@$(GO) list -deps -test ./... >/dev/null # downloads the modules
	@GOBIN=$(CURDIR)/bin CGO_ENABLED=0 $(GO) install $(TESTSUM)
	@QUORATE_LAB=required $(TIED) .ci/root $(RELEASE) bin/gotestsum --format pkgname -- -vet=off -count=1 -p 4 -parallel 4 -timeout 60m $(or $(PACKAGES),./...)

CHAOS        = @$(TIED) $(GO) test -vet=off -count=1 -timeout 0 $(1) -run '^TestChaos$$' -seed '$(or $(SEED),1)' -runs '$(or $(RUNS),100)' \
               -only '$(value ONLY)' -shrink '$(or $(SHRINK),3)' -show '$(value SHOW)'

.PHONY: chaos-alerts chaos-operations

chaos: $(addprefix chaos-,$(or $(PART),alerts operations)) ## test with random faults: make chaos SEED=1 RUNS=100 [PART=alerts|operations] (docs/dev/chaos.md)

chaos-alerts:
	$(call CHAOS,-v ./internal/test/chaos) -scrape '$(or $(SCRAPE),15s)' -dump '$(abspath $(DUMP))' -until '$(or $(UNTIL),0)' \
	  -timing '$(or $(TIMING),0)' -list '$(abspath $(LIST))' -known '$(abspath $(KNOWN))' \
	  $(if $(filter no,$(VIEWS)),-skip-views) $(if $(filter yes,$(MIMIR)),-mimir) $(if $(filter yes,$(STORED)),-stored)

chaos-operations:
	$(call CHAOS,-v ./internal/test/opchaos)

.PHONY: mutants

# Without a package among its arguments, go test prints each line at once.
mutants: ## plant faults one at a time, and list which of them the random-fault test finds: make mutants [ONLY=regexp] SEED=1 RUNS=100 JOBS=1
	@$(TIED) $(GO) test -C internal/test/mutants -vet=off -timeout 0 -run '^TestMutants$$' -plant -only '$(value ONLY)' \
	  -seed '$(or $(SEED),1)' -runs '$(or $(RUNS),100)' -jobs '$(or $(JOBS),1)'

fuzz: ## run each fuzz target for FUZZTIME (default 5s)
	@$(TIED) bash .ci/fuzz $(FUZZTIME)

.PHONY: soak-fuzz soak-tests soak-kill soak-repeat

soak: ## run the long tests, which take hours: fuzzing, every fault of the lab, an apply killed after each request
	@for part in fuzz tests kill repeat; do $(TIED) $(MAKE) --no-print-directory soak-$$part || exit 1; done

soak-fuzz:
	@.ci/deps build
	@$(TIED) bash .ci/fuzz 5m

# With the race detector, these would take hours.
SIMULATIONS := ^Test(AnOrdinaryWeek|ASlowFault|FixedSeeds|SingleFaults|StoredPlans)

soak-tests:
	@.ci/deps build lab soak
	QUORATE_LAB=required QUORATE_SOAK=1 $(TIED) $(GO) test -race -timeout 5h -skip '$(SIMULATIONS)' ./...
	QUORATE_SOAK=1 $(TIED) $(GO) test -timeout 2h -run '$(SIMULATIONS)' ./internal/test/chaos

soak-kill:
	@.ci/deps build
	QUORATE_SOAK=1 QUORATE_PROOF=1 $(TIED) $(GO) test -timeout 4h -run '^TestKilledAnywhere' ./internal/test/provisionproof

soak-repeat:
	@.ci/deps build lab
	QUORATE_LAB=required $(TIED) $(GO) test -count=10 -timeout 4h ./internal/test/acceptance/...

.PHONY: bench-more

bench: ## compare the costs with the last release: make bench [ONLY='scrape|vms'] [QUICK=1] [PVE_EXPORTER=program] (docs/11-limits.md)
	@.ci/deps build lab
	@QUORATE_LAB=required QUORATE_BENCH=1 QUORATE_QUICK='$(QUICK)' QUORATE_PVE_EXPORTER='$(PVE_EXPORTER)' \
	  $(TIED) $(GO) test -C internal/test/acceptance -vet=off -timeout 60m -run '^TestLabCost$$/^($(or $(value ONLY),.*))$$'

bench-more: ## run the Go benchmarks, measure the pauses of 150 live migrations, and make 10,000 connections to QEMU
	@.ci/deps build lab
	$(GO) test -run '^$$' -bench . -benchmem ./...
	QUORATE_LAB=required QUORATE_BENCH=1 $(TIED) $(GO) test -count=1 -run '^TestLab(Contention|AbortedQueries)' -v ./internal/source/qemu/
	QUORATE_LAB=required QUORATE_BENCH=1 $(TIED) $(GO) test -count=1 -timeout 90m -run '^TestLabMigrations' -v ./internal/test/acceptance/

END_SIMULATED  = { [ ! -x bin/quorate-sim ] || bin/quorate-sim down; }
PREPARE_DEMO   = $(END_SIMULATED) && GO='$(GO)' .ci/demo $(BUILD) ./cmd/quorate ./cmd/quorate-lab
SIMULATED_DEMO = GO='$(GO)' .ci/demo-simulated $(BUILD) ./cmd/quorate-lab/quorate-sim && exec bin/quorate-sim demo $(DEMO_FLAGS)
# It ends with make until it is up.
REAL_DEMO      = exec setpriv --pdeathsig TERM bin/quorate-lab demo $(DEMO_FLAGS)

demo: ## start a cluster on this machine, and print a tour: make demo [SIMULATED=1] [DEMO_FLAGS=--help] (docs/01-try.md)
	@case '$(SIMULATED)' in 0) true ;; '') .ci/real-daemons ;; *) false ;; esac; \
	if [ $$? = 0 ]; then $(PREPARE_DEMO) && $(REAL_DEMO); else $(SIMULATED_DEMO); fi

demo-empty: ## start empty machines on this machine, to try quorate provision
	@[ '$(SIMULATED)' = 0 ] || .ci/real-daemons || { echo '"make demo" works without them.'; exit 1; }
	@$(PREPARE_DEMO) && $(REAL_DEMO) --empty

demo-down: ## remove the demo
	@$(END_SIMULATED)
	@[ ! -x bin/quorate-lab ] || bin/quorate-lab down

rules: ## generate alerts/rules from alerts/source and the inhibitions, and the lists of alerts in the docs
	$(GO) test ./alerts -run '^TestProblemsAreCurrent$$' -update
	$(GO) test ./internal/rulegen -run '^TestRulesAreCurrent$$' -update
	$(GO) test ./alerts -run '^Test(AlertsDoc|RunbookIndex)IsCurrent$$' -update

docs: rules ## generate the man pages, and the lists of commands, alerts, metrics, fields and checks in docs/reference
	$(GO) test ./collector -run TestMetricsDocIsCurrent -update
	$(GO) test ./internal/test/chaos -run TestSingleFaultsDocIsCurrent -update
	$(GO) test ./provision/spec -run '^Test(Schema|SpecDoc)IsCurrent$$' -update
	$(GO) test ./provision/preflight -run '^TestChecksDocIsCurrent$$' -update
	$(GO) test ./cmd/quorate -run '^TestReferenceAndManPagesAreCurrent$$' -update

dashboards: ## generate dashboards/json and the list in docs/reference/dashboards.md
	$(GO) test ./dashboards -run '^Test(DashboardsAreGenerated|DocumentationListsTheDashboards)$$' -update

pictures: ## draw the pictures of the status page in docs/pictures
	@.ci/deps build lab pictures
	@mkdir -p docs/pictures
	QUORATE_LAB=required QUORATE_PICTURES=$(CURDIR)/docs/pictures $(GO) test -count=1 -timeout 20m -run '^TestLabPictures$$' ./internal/test/acceptance/

page-pictures: ## check the layout of the status page in Chromium, and draw it without a lab: make page-pictures TO=DIR
	@.ci/deps build pictures
	QUORATE_SOAK=1 QUORATE_PICTURES="$(abspath $(or $(TO),bin/pictures))" $(GO) test -count=1 -run TestBrowserLayout ./internal/exporter/server/

dashboards-table: ## run the queries of each panel in a healthy and in a broken lab, and print the results
	@.ci/deps build lab
	QUORATE_LAB=required QUORATE_SOAK=1 $(GO) test -count=1 -v -run '^TestLabDashboards$$' ./internal/test/acceptance/

recordings: ## pack recordings of real daemons for the tests: make recordings FROM=DIR
	@.ci/recordings "$(FROM)"

clean: ## remove bin/
	rm -rf bin
