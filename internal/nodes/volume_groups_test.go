package nodes

import (
	"slices"
	"testing"
)

func TestPhysicalVolumesAreReadOrUnknown(t *testing.T) {
	const ofLVM = `{"report": [{"pv": [
		{"pv_name":"/dev/loop0", "vg_name":"nvme", "lv_count":"1", "vg_free":"54525952"},
		{"pv_name":"/dev/loop1", "vg_name":"", "lv_count":"0", "vg_free":"0"}]}], "log": []}` // 2.03.31
	want := []PhysicalVolume{{Device: "/dev/loop0", Group: "nvme", Volumes: 1, Free: 54525952}, {Device: "/dev/loop1"}}
	if have, err := parsePhysicalVolumes(ofLVM); err != nil || !slices.Equal(have, want) {
		t.Errorf("%+v, %v; want %+v", have, err, want)
	}
	for end := range len(ofLVM) {
		if have, err := parsePhysicalVolumes(ofLVM[:end]); err == nil {
			t.Errorf("the first %d bytes give %+v", end, have)
		}
	}
	for _, text := range []string{`{}`, `{"report": [{"lv": []}]}`, `{"report": [{"pv": [{"vg_free": "52.00m"}]}]}`} {
		if have, err := parsePhysicalVolumes(text); err == nil {
			t.Errorf("%s gives %+v", text, have)
		}
	}
}
