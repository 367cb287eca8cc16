package watch

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestTheIDOfABootIsThatOfItsFirstStartAll(t *testing.T) {
	// startAll returns the task of a boot. Both times are in seconds, and the first is by the clock of the node.
	startAll := func(boot, uptime int64) NodeTask {
		upid := fmt.Sprintf("UPID:pve1:00000001:%08X:%08X:startall::root@pam:", 100*uptime, boot+uptime)
		return NodeTask{UPID: upid, Type: pve.TaskStartAll, Start: time.Unix(boot+uptime, 0)}
	}
	const boot = 10000
	earlier, own := startAll(boot-240, 30), startAll(boot, 30)

	for name, tt := range map[string]struct {
		clock bootClock
		tasks []NodeTask
		want  string
	}{
		"its task has begun":               {tasks: []NodeTask{earlier, own}, want: "10030"},
		"its task has not begun":           {tasks: []NodeTask{earlier}},
		"bulk starts follow":               {tasks: []NodeTask{earlier, own, startAll(boot+1, 300), startAll(boot+500, 2000)}, want: "10030"},
		"our clock differs":                {tasks: []NodeTask{own.movedBy(3 * time.Second)}, want: "10030"},
		"the clock of the node was set":    {clock: bootClock{uptime: 8 * time.Minute}, tasks: []NodeTask{own.movedBy(-time.Hour)}, want: "10030"},
		"the task is of the boot before":   {clock: bootClock{idBefore: "10030"}, tasks: []NodeTask{own}},
		"the node runs no such task":       {clock: bootClock{uptime: 8 * time.Minute}, want: "0"},
		"the task has left the list since": {clock: bootClock{uptime: 8 * time.Minute, id: "10030"}, want: "10030"},
	} {
		tt.clock.identify(time.Unix(boot, 0), lastStartAllOfBoot(tt.tasks))
		if tt.clock.id != tt.want {
			t.Errorf("%s: the ID is %q, want %q", name, tt.clock.id, tt.want)
		}
	}
}
