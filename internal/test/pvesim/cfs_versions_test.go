package pvesim

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

func TestTheVersionOfTheGuestsGrowsOnlyWithAChange(t *testing.T) {
	c, dir := newCluster(t, Options{}), t.TempDir()
	if err := c.AddVM(Guest{VMID: 900, Node: 2}); err != nil {
		t.Fatal(err)
	}
	version := func() int {
		if err := c.WriteEtcPVE(1, dir); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(dir, ".version"))
		var v struct{ StartTime, VMList int }
		if err != nil || json.Unmarshal(text, &v) != nil || v.StartTime <= 0 {
			t.Fatalf("%v: %s", err, text)
		}
		return v.VMList
	}
	first, same := version(), version()
	c.SetConfig(900, "onboot", "1")
	if changed := version(); same != first || changed <= first {
		t.Errorf("the versions are %d, %d and, after a change, %d", first, same, changed)
	}
}
