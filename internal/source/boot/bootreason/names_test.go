package bootreason

import "testing"

func TestACgroupNameIsNoKill(t *testing.T) {
	e := entries("1 kernel oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),cpuset=ns,mems_allowed=0,oom_memcg=/lxc/101," +
		"task_memcg=/lxc/101/ns/a,task_memcg=/qemu.slice/100.scope,task=kvm,,task=app,pid=5,uid=100000")[0]
	if got, killed := KilledGuest(e); killed {
		t.Error(got)
	}
}
