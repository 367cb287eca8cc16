package operation_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
)

// A waitingSource is the node pve1, whose migration waits for pve2. It has lost that node.
type waitingSource struct {
	nodes.Set
	now     time.Time
	quorate int
}

func (s *waitingSource) API(string) pve.API { return s }

func (s *waitingSource) Now() time.Time { return s.now }

func (s *waitingSource) Sleep(context.Context, time.Duration) error { return nil }

func (s *waitingSource) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	answer := `[]`
	switch {
	case path == "/cluster/status":
		answer = fmt.Sprintf(`[{"type":"cluster","name":"lab","quorate":%d},
			{"type":"node","name":"pve1","online":1,"local":1},{"type":"node","name":"pve2","online":0}]`, s.quorate)
	case strings.Contains(path, "/log?start=0&"):
		answer = `[{"n":1,"t":"2026-01-01 00:00:00 starting migration of VM 100 to node 'pve2' (192.0.2.2)"}]`
	}
	return json.Unmarshal([]byte(answer), out)
}

func TestTheProgressOfAMigrationNamesATargetThatIsOffline(t *testing.T) {
	const upid = "UPID:pve1:00000001:00000001:6955B900:qmigrate:100:root@pam:"
	for quorate, want := range []string{
		"vm:100 from pve1 to pve2: preparing", // the source can be the node that is cut off
		"vm:100 from pve1 to pve2: progress unknown: the target pve2 is offline",
	} {
		source := &waitingSource{now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), quorate: quorate}
		c := operation.NewCluster("lab", []string{"pve1", "pve2"}, source, source)
		var got string
		c.OnEvent = func(e ui.Event) { got = e.Text }
		reporter := c.MigrationReporter(c.Log("migrate"))

		source.now = source.now.Add(10 * time.Second)
		reporter.ReportTask(t.Context(), upid, operation.TaskStatus{}, pve.Guest{VMID: 100, Kind: pve.KindVM, Node: "pve1"})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
