package valuetables

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/drill"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// unlisted is a value that no table has.
const unlisted = "from-a-later-release"

// A lab is a cluster whose third node gets one guest for each row of a table.
type lab struct {
	*operatelab.Lab
	last int // VMID
}

func newLab(t *testing.T) *lab {
	t.Parallel()
	l := &lab{Lab: operatelab.New(t, pvesim.V92), last: 1000}
	l.Fake.Advance(20 * time.Minute) // guests may still start in the first minutes after a boot

	return l
}

// addGuest adds a running guest without HA that starts at boot. A task has started it ten minutes ago.
func (l *lab) addGuest(container bool) (vmid int) {
	l.last++
	if err := l.Fake.AddVM(pvesim.Guest{VMID: l.last, Node: 3, Name: "g", OnBoot: true, Container: container}); err != nil {
		l.T.Fatal(err)
	}

	start := "qmstart"
	if container {
		start = "vzstart"
	}
	l.addTask(start, l.last, "OK", 10*time.Minute)

	return l.last
}

// addTask adds a task of one second. Without a result, it still runs.
func (l *lab) addTask(taskType string, vmid int, result string, ago time.Duration) (upid string) {
	return l.Fake.AddTask(3, taskType, strconv.Itoa(vmid), "root@pam", result, ago, time.Second)
}

// verdict returns the problems and the risks of `quorate status`.
func (l *lab) verdict() []cluster.Problem {
	l.T.Helper()
	l.Fake.Advance(20 * time.Second) // for pvestatd

	report, err := status.Read(l.T.Context(), l.Cluster)
	if err != nil {
		l.T.Fatal(err)
	}

	return slices.Concat(report.Details, report.Risks)
}

// problemOf returns the problem or risk of one guest. It is zero if there is none.
func problemOf(all []cluster.Problem, vmid int) cluster.Problem {
	for _, p := range all {
		if strings.HasSuffix(p.Subject, fmt.Sprintf(":%d", vmid)) {
			return p
		}
	}

	return cluster.Problem{}
}

// drillRefusal returns the reasons for which a drill does not reset the third node.
func (l *lab) drillRefusal() string {
	l.T.Helper()
	_, err := drill.RunNodeDown(l.T.Context(), l.Cluster, drill.NodeDown{Node: "pve3", Way: drill.WayHard})

	return l.reasons(err)
}

// migrateRefusal returns the reasons for which a guest is not migrated to the first node.
func (l *lab) migrateRefusal(vmid int) string {
	l.T.Helper()
	_, err := migrate.Run(l.T.Context(), l.Cluster, migrate.Move{VMID: vmid, Target: "pve1"})

	return l.reasons(err)
}

func (l *lab) reasons(err error) string {
	l.T.Helper()
	refusal, refused := errors.AsType[*operation.RefusedError](err)
	if !refused {
		l.T.Fatalf("the operation was not refused: %v", err)
	}

	return strings.Join(refusal.Reasons, "\n")
}

// wantAllRows checks that a test has each row of a table, and one that is unlisted.
func wantAllRows[Row comparable](t *testing.T, rows map[string]Row, table []string) {
	t.Helper()
	got := slices.Sorted(maps.Keys(rows))
	want := slices.Sorted(slices.Values(append(table, unlisted)))
	if !slices.Equal(got, want) {
		t.Errorf("the test has the rows\n%q\nand the table has\n%q", got, want)
	}
}
