package statuspage

import (
	"context"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/ui/progress"
)

func TestThePageShowsAnOperationBeforeTheProblems(t *testing.T) {
	record := func(alive time.Time) string {
		return `{"command":"maintenance enable <i>","host":"pve1","alive":"` + alive.Format(time.RFC3339) + `","wait":{"for":"guests to leave pve2"}}`
	}
	for want, file := range map[string]string{
		"waits for guests to leave pve2, without a time limit<br>to end the wait: ": record(time.Now()),
		"enable &lt;i&gt;</code> on pve1 is not finished":                           record(time.Now().Add(-time.Hour)),
		"unknown whether an operation runs: a file":                                 `{"command":`,
	} {
		etcPVE := fstest.MapFS{progress.Maintenance.File(): {Data: []byte(file)}}
		h, err := newHome(Config{Operations: func(context.Context) ([]progress.Record, error) { return progress.ReadFiles(etcPVE) }})
		if err != nil {
			t.Fatal(err)
		}
		v := viewOf(told(t, with(healthy, `corosync_member_up{node="pve3",node_id="3"} 0`, `pve_up{id="node/pve3"} 0`)), time.Now(), remembered{})
		v.Operations = h.readOperations(t.Context())
		var b strings.Builder
		if err := h.page.Execute(&b, v); err != nil {
			t.Fatal(err)
		}
		_, body, _ := strings.Cut(b.String(), "<main")
		if top, _, found := strings.Cut(body, "pve3 is offline"); !found || !strings.Contains(top, want) {
			t.Errorf("%q is missing in\n%s", want, top)
		}
	}
}
