package exporter

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
)

// The memory limit of the garbage collector in each process, in bytes. Many requests at the same time then take CPU time instead
// of memory. The limit follows the size of the cluster, because a scrape that needs more would spend its time collecting garbage.
const (
	minMemoryLimit    = 56 << 20
	memoryPerResource = 48 << 10
)

// memoryLimit returns the limit for a cluster with some guests, nodes and storages.
func memoryLimit(resources int) int64 {
	return max(minMemoryLimit, int64(resources)*memoryPerResource)
}

// limitMemory sets the limit, unless the user has set one.
func limitMemory(resources int) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(memoryLimit(resources))
	}
}

// The growth of the heap between two garbage collections, in percent. Less saves memory, and costs CPU time in each scrape.
const (
	webGrowth  = 70
	rootGrowth = 50 // this process reads only its own node
)

// limitGrowth sets the growth, unless the user has set it.
func limitGrowth(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// mostCores limits the cores that run Go code at the same time. The runtime keeps caches and threads for each of them, so 4 cores
// take 2 MiB more than 2. A call that hangs in the kernel or in a C library does not count.
const maxCores = 2

// limitCores sets the limit for this process and for those that it starts, unless the user has set one.
func limitCores() {
	if os.Getenv("GOMAXPROCS") == "" && runtime.GOMAXPROCS(0) > maxCores {
		runtime.GOMAXPROCS(maxCores)
		_ = os.Setenv("GOMAXPROCS", strconv.Itoa(maxCores)) // the name is valid
	}
}

// A sizedAPI reports the size of the cluster whenever a scrape reads it.
type sizedAPI struct {
	collector.PVEAPI
	report func(resources int)
}

func (a sizedAPI) Resources(ctx context.Context) ([]pve.Resource, error) {
	all, err := a.PVEAPI.Resources(ctx)
	if err == nil {
		a.report(len(all))
	}
	return all, err
}
