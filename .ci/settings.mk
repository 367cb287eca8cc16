# The variables that the Makefile and its other included files share.

SHELL    := /bin/bash
GO       ?= go
VERSION  ?= $(shell .ci/version)
REVISION := $(shell .ci/revision)
LDFLAGS  := -s -w -X github.com/prometheus/common/version.Version=$(VERSION) \
            -X github.com/prometheus/common/version.Revision=$(REVISION)

# The tests run what users get, whether or not this machine has a C compiler. Only the race detector and go-ceph need one.
export CGO_ENABLED := 0

IS_ROOT  := $(filter 0,$(shell id -u))
IS_LINUX := $(filter Linux,$(shell uname -s))

# The programs have no debug data, so the compiler need not make it. That and fewer garbage collections shorten the
# first build.
COMPILE := -trimpath -gcflags=all=-dwarf=false
BUILD    = env GOGC=400 $(GO) build $(COMPILE) -ldflags '$(LDFLAGS)' -o bin/

# The settings of .ci/deb and .ci/release. Their output must not depend on the state of the checkout, which -buildvcs would record.
PACKAGING = GO='$(GO)' GOGC=400 GOFLAGS='$(TESTFLAGS) -buildvcs=false' VERSION='$(VERSION)' REVISION='$(REVISION)' LDFLAGS='$(LDFLAGS)'

# With these GOFLAGS, tests and generators use the packages that `make demo` and `make build` have compiled.
TESTFLAGS := $(filter-out $(COMPILE),$(shell $(GO) env GOFLAGS 2>/dev/null)) $(COMPILE)

# On Linux, long tests end with the make command that started them, also if it is killed.
TIED := $(and $(IS_LINUX),$(filter 0,$(MAKELEVEL)),.ci/tied)

# Use this in place of `go test` wherever -run selects tests: it fails if none ran.
SELECT := .ci/tests-ran $(GO) test

# The `go test` of a stage. It records the tests for the report, so a stage has only one such command. RUNSOME is its form for -run.
GOTESTSUM := gotest.tools/gotestsum@v1.13.0
RUNNER    := bin/gotestsum --format standard-quiet --hide-summary skipped --raw-command -- $(GO) test -json -vet=off
RUNSOME   := .ci/tests-ran $(RUNNER)

# Runs targets one after the other, so that no lab shares the cores with other tests. It ends with their times.
STAGES = @$(TIED) .ci/stages $(1)

# Prints why a check is skipped, and adds that to the report of the stages.
NOTE_SKIPPED = tee -a $(if $(QUORATE_STAGE),bin/reports/skipped) | sed 's/^/Skipped: /'

LIST_TARGETS = awk -F ':[^\#]*\#\# ' '/^[a-z-]+:.*\#\# / { printf "%-18s %s\n", $$1, $$2 }'

END_SIMULATED  = { [ ! -x bin/quorate-sim ] || bin/quorate-sim down; }
PREPARE_DEMO   = $(END_SIMULATED) && GO='$(GO)' .ci/demo $(BUILD) ./cmd/quorate ./cmd/quorate-lab
SIMULATED_DEMO = GO='$(GO)' .ci/demo-simulated $(BUILD) ./cmd/quorate-lab/quorate-sim && exec bin/quorate-sim demo $(DEMO_FLAGS)
# While the demo starts, it ends if make ends.
REAL_DEMO      = exec setpriv --pdeathsig TERM bin/quorate-lab demo $(DEMO_FLAGS)
