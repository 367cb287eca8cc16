package pve

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// Proxmox VE repeats a host with its OSDs below each root that has it.
func TestAnOSDOfAHostInTwoRootsCountsOnce(t *testing.T) {
	const host = `{"id":"-3","name":"pve1","type":"host","children":[{"id":"0","name":"osd.0","type":"osd","host":"pve1","status":"up","in":1}]}`
	const tree = `{"data":{"flags":"sortbitwise","root":{"children":[` +
		`{"id":"-1","name":"default","type":"root","children":[` + host + `]},{"id":"-2","name":"fast","type":"root","children":[` + host + `]}]}}}`
	a := newAuthority(t)
	api := a.client(t, nil, a.serve(t, reply(tree)))

	osds, err := ReadOSDs(patient(t), api, "pve1")
	if want := []OSD{{ID: 0, Node: "pve1", Up: true, In: true}}; err != nil || !slices.Equal(osds, want) {
		t.Errorf("the OSDs are %+v, %v", osds, err)
	}

	var status CephStatus
	const health = `{"health":{"checks":{"` + cephhealth.GroupFlags + `":{"detail":[{"message":"host pve1 has flags noout"}]}}}}`
	if err := UnmarshalStrict([]byte(health), &status); err != nil {
		t.Fatal(err)
	}
	flags, _, err := ReadGroupFlags(patient(t), api, "pve1", status)
	if err != nil || len(flags) != 1 || !slices.Equal(flags[0].OSDs, []int{0}) {
		t.Errorf("the flags of the host are %+v, %v", flags, err)
	}
}
