package hardware

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The test starts itself again with the capabilities of the unit. /var/lib/ceph has the owner and mode that ceph-common gives it.
func TestOSDsAreFoundWithTheCapabilitiesOfTheUnit(t *testing.T) {
	const rootVariable = "QUORATE_TEST_ROOT"
	if root := os.Getenv(rootVariable); root != "" {
		r := NewDiskReader("", "")
		r.root = root
		osds, err := r.findOSDs()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := r.findUse("sda", osds, nil); got != "osd.4" || err != nil {
			t.Errorf("sda is used for %q, %v; want osd.4", got, err)
		}
		return
	}
	if _, err := exec.LookPath("setpriv"); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and setpriv")
	}
	unit := readText("../../../packaging/systemd/quorate.service")
	set := regexp.MustCompile(`(?m)^CapabilityBoundingSet=(.+)$`).FindStringSubmatch(unit)
	if set == nil {
		t.Fatal("the unit has no CapabilityBoundingSet")
	}
	capabilities := "-all" + strings.ReplaceAll(" "+strings.ToLower(set[1]), " cap_", ",+")
	root := files(t, map[string]string{
		"sys/block/sda/dev": "8:0\n", "sys/block/sda/holders/dm-0": "", "sys/block/dm-0/dev": "253:0\n",
		"run/udev/data/b253:0": "E:DM_VG_NAME=ceph-1\n", "var/lib/ceph/osd/ceph-4/block": "-> dev/dm-0", "dev/dm-0": "",
	})
	const cephUser = 64045
	if err := os.Chown(filepath.Join(root, "var/lib/ceph"), cephUser, cephUser); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Join(root, "var/lib/ceph"), 0o750); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "setpriv", "--no-new-privs", "--inh-caps=-all", "--bounding-set="+capabilities,
		os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), rootVariable+"="+root)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("with %s: %v\n%s", capabilities, err, out)
	}
}
