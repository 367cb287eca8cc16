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

// The soft memory limit (GOMEMLIMIT) of each process, in bytes. Near the limit, the garbage collector runs more often, so many concurrent
// requests cost CPU time instead of memory. The limit grows with the cluster, because a scrape that needs more than the limit would spend
// its time on garbage collection.
const (
	minMemoryLimit    = 56 << 20
	memoryPerResource = 48 << 10
)

// memoryLimit returns the soft memory limit for a cluster. resources is the number of its guests, nodes and storages.
func memoryLimit(resources int) int64 {
	return max(minMemoryLimit, int64(resources)*memoryPerResource)
}

// limitMemory sets the soft memory limit, unless the user has set GOMEMLIMIT.
func limitMemory(resources int) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(memoryLimit(resources))
	}
}

// The growth of the heap between two garbage collections (GOGC), in percent. A lower value saves memory, but costs CPU time in each scrape.
const (
	webGrowth  = 70
	rootGrowth = 50 // the root process allocates less, because it reads only its own node
)

// A remote exporter takes no memory from guests, so it trades some for CPU time. It is one process that mostly waits for the API.
const (
	remoteCores     = 1
	maxRemoteGrowth = 140 // with 200, it would need more memory than prometheus-pve-exporter
	// smallCluster is the number of resources up to which the heap grows by maxRemoteGrowth.
	smallCluster = 750
)

// remoteGrowth returns the growth of the heap of a remote exporter. It falls towards webGrowth in a large cluster, where the same
// percentage would take much more memory.
func remoteGrowth(resources int) int {
	return webGrowth + (maxRemoteGrowth-webGrowth)*smallCluster/max(resources, smallCluster)
}

// limitRemoteMemory adapts the garbage collector of a remote exporter to the size of its cluster.
func limitRemoteMemory(resources int) {
	limitMemory(resources)
	limitGrowth(remoteGrowth(resources))
}

// limitGrowth sets the growth of the heap, unless the user has set GOGC.
func limitGrowth(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// maxCores limits the cores that run Go code at the same time (GOMAXPROCS). The runtime keeps caches and threads for each of them, so 4
// cores take 2 MiB more than 2. A call that hangs in the kernel or in a C library does not occupy one of these cores.
const maxCores = 2

// limitCores applies a limit to this process and to those that it starts, unless the user has set GOMAXPROCS.
func limitCores(cores int) {
	if os.Getenv("GOMAXPROCS") == "" && runtime.GOMAXPROCS(0) > cores {
		runtime.GOMAXPROCS(cores)
		_ = os.Setenv("GOMAXPROCS", strconv.Itoa(cores)) // fails only for an invalid name
	}
}

// A sizedAPI calls report with the number of resources whenever a scrape reads them, so that the memory limit follows the cluster's size.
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
