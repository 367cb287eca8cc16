# The targets for daily use; `make help` lists them. The included files have the stages of the tests and the rare targets.
# A build needs only Go. As root, the demo and the tests install their Debian packages with .ci/deps (apt).

.DEFAULT_GOAL := help
.PHONY: help demo demo-down build install deb release check test test-all release-check bench docs clean

include .ci/settings.mk .ci/tests.mk .ci/tools.mk

help: ## list these targets; `make help-all` adds the rare ones
	@$(LIST_TARGETS) Makefile

demo: ## start a cluster on this machine, and print a tour: make demo [SIMULATED=1] [DEMO_FLAGS=--help] (docs/guides/demo.md)
	@case '$(SIMULATED)' in 0) true ;; '') .ci/real-daemons ;; *) false ;; esac; \
	if [ $$? = 0 ]; then $(PREPARE_DEMO) && $(REAL_DEMO); else $(SIMULATED_DEMO); fi

demo-down: ## remove the demo
	@$(END_SIMULATED)
	@[ ! -x bin/quorate-lab ] || bin/quorate-lab down

build: ## build bin/quorate and bin/quorate-lab
	$(BUILD) ./cmd/*/
	@! bin/quorate-sim status >/dev/null 2>&1 || \
	  echo 'The simulated demo is still running. Its commands now begin with bin/quorate-sim, not bin/quorate-lab.'

# Only the command line sets this. Without it, `make install` builds the program.
PROGRAM :=

install: ## as root, install the program for `quorate connect`: make install [PROGRAM=FILE] (docs/01-token.md)
	@[ -n '$(IS_ROOT)$(DESTDIR)' ] || { echo 'Run "make install" as root.' >&2; exit 1; }
	@$(PACKAGING) .ci/install '$(PROGRAM)' '$(DESTDIR)'

# Only the command line sets this, because some shells export the ARCH of their own machine.
ARCH := amd64

deb: ## build the package for the nodes, bin/quorate_VERSION_amd64.deb: make deb [ARCH=arm64]
	@$(PACKAGING) .ci/deb '$(ARCH)' bin

release: ## write a release into dist/: the packages for amd64 and arm64, static programs, checksums
	@$(PACKAGING) .ci/release

docs: rules reference ## write all generated files: rules, dashboards, man pages and docs/reference

check: ## run lint, and the quick tests
	$(call STAGES,lint short)

test: ## test the way from a fault to its message, on real daemons; without root, run all quick tests and install nothing
ifeq ($(IS_LINUX),)
	@echo 'Only the simulated demo is tested, because the other tests need Linux.'
	$(call STAGES,test-simulated)
else ifeq ($(IS_ROOT),)
	$(call STAGES,short test-simulated)
else
	@.ci/deps lab
	$(call STAGES,core-tests core-rules lab-main-job)
endif

test-all: needs-root ## run what CI runs: lint, `make test`, the slow tests, the race detector and the labs
	@.ci/deps headers lab
	$(call STAGES,$(ALL_STAGES))

release-check: needs-root ## run all tests that CI does not run whole, in three parts: make release-check [PART=main|operations|simulations [ONLY=regexp]]
	@.ci/deps headers lab release
	@GO='$(GO)' $(TIED) .ci/release-check '$(value ONLY)' $(or $(PART),$(notdir $(wildcard .ci/release-tests/*)))

bench: ## compare the costs with the last release: make bench [ONLY='scrape|vms'] [QUICK=1] [PVE_EXPORTER=program] (docs/06-limits.md)
	@.ci/deps headers lab
	@QUORATE_LAB=required QUORATE_BENCH=1 QUORATE_QUICK='$(QUICK)' QUORATE_PVE_EXPORTER='$(PVE_EXPORTER)' \
	  $(TIED) $(SELECT) -C internal/test/acceptance -vet=off -timeout 120m -run '^TestLabCost$$/^($(or $(value ONLY),.*))$$'

clean: ## remove bin/
	rm -rf bin
