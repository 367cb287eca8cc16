package drill

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestDocsShowTheReports(t *testing.T) {
	w := newGuestLab(t, pvesim.V92, operatelab.Homelab, func(o *pvesim.Options) { o.BootTime = 6 * time.Minute })
	w.Cluster.Name = "homelab"
	shows := func(r *DrillReport, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		operatelab.WantInDocs(t, "../../../docs/06-operate.md", r.Text())
	}
	p := &fakePager{w: w}
	shows(RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Golden: true, Pager: p.start(t)})))
	shows(OSDDown(t.Context(), w.Cluster, 4, nil))
	shows(RunStorage(t.Context(), w.Cluster, Storage{Rate: 20, Time: 30 * time.Second}))
}
