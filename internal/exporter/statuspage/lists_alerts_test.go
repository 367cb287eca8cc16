package statuspage

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/history"
)

func TestWithTheCoreOnlyAnAnswerOfPrometheusMeansThatNoAlertFires(t *testing.T) {
	firing := []cluster.Alert{{Code: cluster.NodeDown, Severity: cluster.Critical, Node: "pve3", Firing: true}}
	for _, c := range []struct {
		alerts history.CoreAlerts
		note   string
		mark   cluster.Severity
	}{
		{history.CoreAlerts{}, "No alert fires.", ""},
		{history.CoreAlerts{Err: history.ErrLoading}, "The alerts are loading.", ""},
		{history.CoreAlerts{Err: errors.New("refused")}, "Unknown: refused", cluster.Unknown},
		{history.CoreAlerts{All: firing}, "Only Alertmanager", cluster.Critical},
	} {
		for _, isRemote := range []bool{false, true} {
			tab := alertTable(cluster.State{Remote: isRemote}, &c.alerts)
			if !strings.HasPrefix(tab.Note, c.note) || tab.Fault() != c.mark || len(tab.Rows) != len(c.alerts.All) {
				t.Errorf("%+v: the tab has the note %q, the mark %q and %d rows", c.alerts, tab.Note, tab.Fault(), len(tab.Rows))
			}
		}
	}
}
