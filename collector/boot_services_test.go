package collector

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
)

func TestAServiceStaysFailedWhenItsFailureHasLeftTheEndOfTheJournal(t *testing.T) {
	for name, tt := range map[string]struct {
		later bootwatch.View
		want  string
	}{
		"the journal no longer names it": {bootwatch.View{Number: 1}, "map[chrony:1]"},
		"it has started":                 {bootwatch.View{Number: 1, Daemons: []bootwatch.Daemon{{Name: "chrony"}}}, "map[chrony:0]"},
		"the node has booted":            {bootwatch.View{Number: 2}, "map[]"},
	} {
		open := faults.NewOpen(time.Now)
		var first, second Metrics
		first.addFailedServices(bootwatch.View{Number: 1, Daemons: []bootwatch.Daemon{{Name: "chrony", Dead: true}}}, open)
		second.addFailedServices(tt.later, open)
		if got := fmt.Sprint(second.families.By(serviceFailed.Name, "daemon")); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}
