package pve

import (
	"testing"
	"time"
)

func TestTaskUPIDsThatAreNone(t *testing.T) {
	for _, s := range []string{"", "UPID", "UPID:::::::", "UPID:a:1:2:3:qmigrate:1:u:", "XPID:pve1:00000001:00000002:6B00F000:qmigrate:1:root@pam:", "UPID:pve1:00000001:00000002:6B00F00G:qmigrate:1:root@pam:"} {
		if task, err := ParseUPID(s); err == nil {
			t.Errorf("%q is %+v", s, task)
		}
	}
}

func TestAUPIDHasTheUptimeOfItsNode(t *testing.T) {
	for ticks, want := range map[string]time.Duration{"00001C8E": 73100 * time.Millisecond, "100000000": 1 << 32 * 10 * time.Millisecond, "x": 0} {
		if task, err := ParseUPID("UPID:pve3:000000E1:" + ticks + ":6B38E42F:startall::root@pam:"); err != nil || task.Uptime != want {
			t.Errorf("%s: got %s, %v; want %s", ticks, task.Uptime, err, want)
		}
	}
}
