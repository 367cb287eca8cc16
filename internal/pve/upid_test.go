package pve

import "testing"

func TestTaskUPIDsThatAreNone(t *testing.T) {
	for _, s := range []string{"", "UPID", "UPID:::::::", "UPID:a:1:2:3:qmigrate:1:u:", "XPID:pve1:00000001:00000002:6B00F000:qmigrate:1:root@pam:", "UPID:pve1:00000001:00000002:6B00F00G:qmigrate:1:root@pam:"} {
		if task, err := ParseUPID(s); err == nil {
			t.Errorf("%q is %+v", s, task)
		}
	}
}
