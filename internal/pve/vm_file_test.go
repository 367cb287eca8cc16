package pve

import (
	"testing"
)

func TestTheFileOfAVMIsReadAsTheAPIShowsIt(t *testing.T) {
	got := ParseVMFile(`#first%3A line
cipassword: $5$secret
cores: 2
memory: 2048
name: web
net0: virtio=BC:24:11:00:00:01,bridge=vmbr0
net1: virtio=BC:24:11:00:00:02,bridge=vmbr1
tags: a;b

[PENDING]
delete: !net1,cores
memory: 4096

[special:cloudinit]
name: old

[before-upgrade]
#of the snapshot
memory: 512
scsi0: tank:vm-100-disk-0,size=8G
`)
	want := VM{
		Name: "web", Memory: ParseProperties("4096"), Tags: List{"a", "b"},
		Rest: Settings{"description": "first%3A line\n", "cipassword": "**********", "net0": "virtio=BC:24:11:00:00:01,bridge=vmbr0"},
	}
	if differences := Differences(got, want); len(differences) > 0 {
		t.Errorf("field, got, want: %q", differences)
	}
}
