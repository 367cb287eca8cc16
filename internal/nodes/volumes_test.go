package nodes

import (
	"reflect"
	"testing"
)

func TestVolumesOfOSDsAreReadFromTheirTags(t *testing.T) {
	got, err := parseOSDVolumes(`{"report": [{"lv": [
		{"lv_uuid":"a", "lv_attr":"-wi-ao----", "lv_tags":"", "devices":"/dev/sda3(0)"},
		{"lv_uuid":"b", "lv_attr":"-wi-ao----", "lv_tags":"ceph.cephx_lockbox_secret=,ceph.osd_fsid=u3,ceph.osd_id=3,ceph.type=block", "devices":"/dev/sdb(0)"},
		{"lv_uuid":"c", "lv_attr":"-wi-a-----", "lv_tags":"ceph.osd_fsid=u4,ceph.osd_id=4,ceph.type=db", "devices":"/dev/nvme0n1p2(0)"},
		{"lv_uuid":"c", "lv_attr":"-wi-a-----", "lv_tags":"ceph.osd_fsid=u4,ceph.osd_id=4,ceph.type=db", "devices":"/dev/nvme0n1p2(900)"},
		{"lv_uuid":"d", "lv_attr":"-wi-a-----", "lv_tags":"ceph.osd_id=null", "devices":"/dev/sdd(0)"}]}]}`)
	want := []OSDVolume{
		{OSD: 3, UUID: "u3", Kind: "block", Devices: []string{"/dev/sdb"}, Open: true},
		{OSD: 4, UUID: "u4", Kind: "db", Devices: []string{"/dev/nvme0n1p2"}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
	for _, answer := range []string{`{}`, `{"report": [{}]}`} {
		if _, err := parseOSDVolumes(answer); err == nil {
			t.Errorf("%s counts as a node without volumes", answer)
		}
	}
}

func TestAVolumeIsOnlyOnItsOwnDisk(t *testing.T) {
	for _, tt := range []struct {
		device, disk, partition string
		on                      bool
	}{
		{"/dev/sdb", "/dev/sdb", "", true},
		{"/dev/sdb2", "/dev/sdb", "2", true},
		{"/dev/sdba", "/dev/sdb", "", false},
		{"/dev/sdba1", "/dev/sdb", "", false},
		{"/dev/nvme0n1p2", "/dev/nvme0n1", "p2", true},
		{"/dev/nvme0n10", "/dev/nvme0n1", "", false},
		{"/dev/sdb", "", "", false},
	} {
		if partition, on := (OSDVolume{Devices: []string{tt.device}}).On(tt.disk); partition != tt.partition || on != tt.on {
			t.Errorf("%s on %s: %q, %t", tt.device, tt.disk, partition, on)
		}
	}
}
