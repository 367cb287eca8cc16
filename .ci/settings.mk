# The variables that the Makefile and its other included files share.

SHELL    := /bin/bash
GO       ?= go
VERSION  ?= $(shell .ci/version)
REVISION := $(shell .ci/revision)
LDFLAGS  := -s -w -X github.com/prometheus/common/version.Version=$(VERSION) \
            -X github.com/prometheus/common/version.Revision=$(REVISION)

# The programs have no debug data, so the compiler need not make it. That and fewer garbage collections shorten the
# first build.
COMPILE := -trimpath -gcflags=all=-dwarf=false
BUILD    = env GOGC=400 $(GO) build $(COMPILE) -ldflags '$(LDFLAGS)' -o bin/

# With these GOFLAGS, tests and generators use the packages that `make demo` and `make build` have compiled.
TESTFLAGS := $(filter-out $(COMPILE),$(shell $(GO) env GOFLAGS 2>/dev/null)) $(COMPILE)

# On Linux, long tests end with the make command that started them, also if it is killed.
TIED := $(if $(filter 0-Linux,$(MAKELEVEL)-$(shell uname -s)),.ci/tied)

# Use this in place of `go test` wherever -run selects tests: it fails if none ran.
SELECT := .ci/tests-ran $(GO) test

# The `go test` of a stage. It records the tests for the report, so a stage has only one such command. RUNSOME is its form for -run.
GOTESTSUM := gotest.tools/gotestsum@v1.13.0
RUNNER    := bin/gotestsum --format standard-quiet --hide-summary skipped --raw-command -- $(GO) test -json -vet=off
RUNSOME   := .ci/tests-ran $(RUNNER)

# Runs targets one after the other, so that no lab shares the cores with other tests. It ends with their times.
STAGES = @$(TIED) .ci/stages $(1)

LIST_TARGETS = awk -F ':[^\#]*\#\# ' '/^[a-z-]+:.*\#\# / { printf "%-18s %s\n", $$1, $$2 }'

END_SIMULATED  = { [ ! -x bin/quorate-sim ] || bin/quorate-sim down; }
PREPARE_DEMO   = $(END_SIMULATED) && GO='$(GO)' .ci/demo $(BUILD) ./cmd/quorate ./cmd/quorate-lab
SIMULATED_DEMO = GO='$(GO)' .ci/demo-simulated $(BUILD) ./cmd/quorate-lab/quorate-sim && exec bin/quorate-sim demo $(DEMO_FLAGS)
# While the demo starts, it ends if make ends.
REAL_DEMO      = exec setpriv --pdeathsig TERM bin/quorate-lab demo $(DEMO_FLAGS)
