package exporter

import (
	"context"
	"errors"
	"os"
	"runtime"
	"slices"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
)

// resourceCount is an API with so many resources. It fails if the number is negative.
type resourceCount struct {
	collector.PVEAPI
	n int
}

func (r resourceCount) Resources(context.Context) ([]pve.Resource, error) {
	if r.n < 0 {
		return nil, errors.New("no answer")
	}
	return make([]pve.Resource, r.n), nil
}

func TestTheMemoryLimitFollowsTheSizeOfTheCluster(t *testing.T) {
	var mib []int64
	for _, n := range []int{20, 600, 5120, -1} {
		api := sizedAPI{resourceCount{n: n}, func(resources int) { mib = append(mib, memoryLimit(resources)>>20) }}
		if all, err := api.Resources(t.Context()); len(all) != max(n, 0) || (err != nil) != (n < 0) {
			t.Errorf("%d resources: got %d, %v", n, len(all), err)
		}
	}
	if want := []int64{56, 56, 240}; !slices.Equal(mib, want) {
		t.Errorf("the limits are %d MiB, want %d", mib, want)
	}
}

func TestARemoteExporterTradesLessMemoryForTimeInALargeCluster(t *testing.T) {
	for resources, want := range map[int]int{0: 140, 50: 140, 750: 140, 1500: 105, 5120: 80, 1 << 20: 70} {
		if got := remoteGrowth(resources); got != want {
			t.Errorf("%d resources: the heap grows by %d %%, want %d", resources, got, want)
		}
	}
}

func TestTheExporterUsesTwoCoresUnlessTheUserSetsANumber(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, c := range []struct {
		cores, want  int
		env, wantEnv string
	}{
		{cores: 64, want: 2, wantEnv: "2"},
		{cores: 2, want: 2},
		{cores: 16, env: "16", want: 16, wantEnv: "16"},
	} {
		t.Setenv("GOMAXPROCS", c.env)
		runtime.GOMAXPROCS(c.cores)
		limitCores(maxCores)
		if got, env := runtime.GOMAXPROCS(0), os.Getenv("GOMAXPROCS"); got != c.want || env != c.wantEnv {
			t.Errorf("%+v: got %d cores and GOMAXPROCS=%s", c, got, env)
		}
	}
}
