package drill

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestDocsShowTheReport(t *testing.T) {
	w := newGuestLab(t, pvesim.V93, operatelab.Homelab, func(o *pvesim.Options) { o.BootTime = 6 * time.Minute })
	w.Cluster.Name = "homelab"
	p := &fakePager{w: w}

	r, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{Golden: true, Pager: p.start(t)}))
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantInDocs(t, "../../../docs/guides/operate.md", r.Text())
}
