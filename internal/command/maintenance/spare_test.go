package maintenance

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestASpareThatIsShutDownBlocksNoMaintenance(t *testing.T) {
	const spare = "spareNodes: [pve3]\n"
	inCluster := func(l *lab) { l.Fake.SetFile(1, alertconfig.Path, spare) }
	onThisMachine := func(l *lab) { l.Cluster.AlertsFile = &operation.AlertsFile{Path: "alerts.yaml", Text: []byte(spare)} }

	for _, tt := range []struct {
		name    string
		nodes   int
		file    func(*lab)
		crashes bool
		refusal string
	}{
		{name: "the file of the cluster", nodes: 5, file: inCluster},
		{name: "the file of this machine", nodes: 5, file: onThisMachine},
		{name: "no file", nodes: 5, file: func(*lab) {}, refusal: "pve3 is offline"},
		{name: "a crash", nodes: 5, file: onThisMachine, crashes: true, refusal: "pve3 is offline"},
		{name: "the quorum needs the spare", nodes: 3, file: onThisMachine, refusal: "quorum"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := &lab{operatelab.NewWithoutCeph(t, pvesim.V93, func(o *pvesim.Options) { o.Machines = make([]pvesim.Machine, tt.nodes) })}
			l.Fake.AddTask(3, "startall", "", "root@pam", "OK", time.Hour, time.Second)
			if tt.crashes {
				l.LoseNode(3)
			} else {
				l.Fake.RunCommand(3, "systemctl poweroff", "")
			}
			l.Fake.Advance(10 * time.Minute)
			tt.file(l)

			_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
			if tt.refusal != "" {
				wantError(t, err, tt.refusal)
			} else if err != nil {
				t.Error(err)
			}
		})
	}
}
