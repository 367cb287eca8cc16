# The stages of `make test`, `make check`, `make test-all`, `make race` and `make soak`. Each can also run alone.

TEST_STAGES := stages core-tests core-rules main-labs lab-tour lab-main-job test-simulated lint vet staticcheck api short \
               static long other-labs race soak-fuzz soak-vm test-vm soak-tests soak-kill soak-repeat

.PHONY: $(TEST_STAGES) needs-root python
$(TEST_STAGES) bench: export GOFLAGS = $(TESTFLAGS)

# Tests on real daemons wait most of the time. internal/test/lab limits the number of labs that run at the same time.
LAB      := QUORATE_LAB=required GOGC=400 $(TIED)
LABFLAGS := -vet=off -p 4 -parallel 4 -timeout 60m

stages:
	@for stage in $(STAGE_NAMES); do \
	  echo "== make $$stage"; begun=$$SECONDS; \
	  $(MAKE) --no-print-directory $$stage || exit 1; \
	  echo "== make $$stage took $$((SECONDS - begun)) s"; \
	done

needs-root:
	@[ "$$(id -u)" = 0 ] || \
	  { echo 'The tests on real daemons need root on Debian 12. "make test" and "make check" work without root.' >&2; exit 1; }

# ---- make test

# Only the packages that are named here run. No pattern matches packages, so a new one is not added by accident.
SOURCES   := ./internal/source ./internal/source/corosync ./internal/source/ceph ./internal/source/qemu \
             ./internal/source/linkprobe ./internal/source/netports ./internal/source/guestproc ./internal/source/hardware \
             ./internal/source/boot/bootreason ./internal/source/boot/bootwatch ./internal/pve/watch ./internal/pve/migration
COLLECTOR := ./collector
VERDICT   := ./internal/cluster ./internal/cluster/forecast ./internal/cluster/verdict ./internal/cluster/faults
PAGE      := $(addprefix ./internal/exporter/,server statuspage pvepage webpage)
RELAY     := ./internal/pager/relay

core-tests:
	QUORATE_SEED=$${QUORATE_SEED:-1} GOGC=400 $(GO) test -vet=off -p 4 -short $(SOURCES) $(COLLECTOR) $(VERDICT) $(PAGE) $(RELAY)

# The files of alerts/tests for quorum, PGs, HA and migrations; the inhibitions; and that alerts/rules is current.
RULEFILES   := ^TestRulesPassTheirTests$$/^(quorum|ceph-pg|ha|migration)[-_]
INHIBITIONS := ^TestAlertmanagerTellsTheCause$$
GENERATED   := ^TestRulesAreCurrent$$

core-rules:
	$(LAB) $(SELECT) -vet=off -run '$(RULEFILES)|$(INHIBITIONS)|$(GENERATED)' ./alerts ./internal/rulegen

# These two labs prove the main job: build a cluster, install Quorate, lose a node, get the message.
# Go cannot know that a test depends on a program that it builds, so -count=1 keeps the results of labs out of its cache.
TOUR    := ^TestLabTour$$
MAINJOB := ^TestLabTheMainJob$$

# While one lab runs, the other links its programs.
main-labs:
	@$(TIED) $(MAKE) --no-print-directory -j 2 lab-main-job lab-tour

lab-tour:
	$(LAB) $(SELECT) $(LABFLAGS) -count=1 -run '$(TOUR)' ./internal/test/democheck

lab-main-job:
	$(LAB) $(SELECT) $(LABFLAGS) -count=1 -run '$(MAINJOB)' ./internal/test/acceptance

test-simulated: ## test the simulated demo as a normal user; needs only Go
	GOGC=400 CGO_ENABLED=0 $(GO) test -vet=off -count=1 ./cmd/quorate-lab/quorate-sim

# ---- make check

STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2

lint: vet staticcheck python ## run gofmt, go vet, staticcheck, pyflakes and mypy, and `make api`

vet: api
	@out=$$(gofmt -l $$(git ls-files -co --exclude-standard '*.go')); [ -z "$$out" ] || { echo "gofmt -w needed: $$out"; exit 1; }
	GOGC=400 $(GO) vet ./...

staticcheck:
	GOGC=400 GOMEMLIMIT=4GiB $(GO) run $(STATICCHECK) ./...

# The writer of the drills is checked when it has changed. The modules of Ceph have no types.
WRITER := internal/command/drill/rbdwriter/writer.py

python: bin/.writer-checked

bin/.writer-checked: $(WRITER) .ci/tests.mk
	@.ci/deps python
	pyflakes3 $(WRITER)
	/usr/bin/mypy --check-untyped-defs --no-strict-optional --ignore-missing-imports --cache-dir=/dev/null $(WRITER)
	@mkdir -p bin && touch $@

APITEST := GOGC=400 $(SELECT) -vet=off -count=1 ./internal/test/goapi -run '^TestTheReleasedAPIStillWorks$$'

api: ## check that no exported Go name of a release was removed or changed
	@.ci/deps build
	$(APITEST)

short:
	QUORATE_SEED=$${QUORATE_SEED:-1} GOGC=400 $(GO) test -vet=off -p 4 -short ./...

# ---- make test-all

static: ## test the program without the libraries of corosync and Ceph
	GOGC=400 CGO_ENABLED=0 $(SELECT) -short -vet=off -run '^Test(Help|Wrong|Check|It|BuildWithoutCgo)' \
	  ./cmd/quorate ./internal/source/corosync

# `make test-all` has run the RULEFILES and the INHIBITIONS in core-rules.
long:
	$(LAB) $(GO) test $(LABFLAGS) -skip '^TestLab|$(INHIBITIONS)|$(RULEFILES)' ./...

# The name of each test with a lab begins with TestLab.
LABPACKAGES = $(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestLab' .)))

other-labs:
	$(LAB) $(SELECT) $(LABFLAGS) -count=1 -run '^TestLab' -skip '$(TOUR)|$(MAINJOB)' $(LABPACKAGES)

# ---- make race

# The race detector makes tests several times slower. So it runs those without daemons, and a few of the whole
# provisionings, rolling updates and drills. Left out are tests that only drive other programs (promtool, the built
# quorate). `make soak` runs all of them with it.
NORACE      := /(alerts|dashboards|cmd/quorate|internal/command/(rolling|drill)|internal/test/(acceptance|chaos|opchaos|goapi|provisionproof|testkit|vm))$$
RACEWHOLE   := ^Test(ApplyBuildsTheHomelab|AnInstalledPager|PortIsFree)
RACEUPDATES := ^TestRollingUpdate(|ChecksAllNodesFirst|RebootsOnceAfterAnInterrupt|ContinuesAfterTheRebootOfItsOwnNode)$$
RACEDRILLS  := ^Test(GoldenPath|(OSD|Link|Storage)Drill$$|Interrupted|Load|LossDuringAMigration|DisconnectPasses)

# These packages compute much and start no goroutine. `make soak` runs them with the detector.
SEQUENTIAL := /(provision/spec|internal/(rulegen|cluster/(faults|forecast|verdict)|bundle(/(ammerge|kube|mimir|yamledit))?|pager/install/alertconfig))$$

race: ## run the tests again with the race detector, for all packages that start goroutines
	@.ci/deps build lab
	$(LAB) $(GO) test $(LABFLAGS) -race -short $$($(GO) list ./... | grep -vE '$(NORACE)|$(SEQUENTIAL)')
	$(LAB) $(SELECT) $(LABFLAGS) -race -run '$(RACEWHOLE)' ./cmd/quorate ./internal/test/provisionproof ./internal/test/testkit
	$(LAB) $(SELECT) $(LABFLAGS) -race -short -run '$(RACEUPDATES)|$(RACEDRILLS)' \
	  ./internal/command/rolling ./internal/command/drill

# ---- make soak

soak-fuzz:
	@.ci/deps build
	@$(TIED) bash .ci/fuzz $(or $(FUZZTIME),5m)

soak-vm: test-vm

# Outside internal/test, a name that begins with TestVM is about a guest, and needs no virtual machine.
VMPACKAGES = $(sort $(dir $(shell grep -rl --include='*_test.go' '^func TestVM' ./internal/test)))

test-vm: needs-root ## test on a real kernel in a virtual machine, whose disks, pools and ports fail (docs/dev/vm.md)
	@.ci/deps build vm
	@$(TIED) internal/test/vm/image.sh programs zfs >/dev/null
	QUORATE_VM=1 $(TIED) $(SELECT) -vet=off -count=1 -p 1 -v -timeout 2h -run '^TestVM' $(VMPACKAGES)

# With the race detector, these would take hours.
SIMULATIONS := ^Test(AnOrdinaryWeek|ASlowFault|FixedSeeds|SingleFaults|StoredPlans)

soak-tests:
	@.ci/deps build lab soak
	QUORATE_LAB=required QUORATE_SOAK=1 $(TIED) $(GO) test -race -timeout 5h -skip '$(SIMULATIONS)' ./...
	QUORATE_SOAK=1 $(TIED) $(SELECT) -timeout 2h -run '$(SIMULATIONS)' ./internal/test/chaos

soak-kill:
	@.ci/deps build
	QUORATE_SOAK=1 QUORATE_PROOF=1 $(TIED) $(SELECT) -timeout 4h -run '^TestKilledAnywhere' ./internal/test/provisionproof

soak-repeat:
	@.ci/deps build lab
	QUORATE_LAB=required $(TIED) $(GO) test -count=10 -timeout 4h ./internal/test/acceptance/...
