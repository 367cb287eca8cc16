package ceph

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAManagerIsEnabledByTheLinkToItsUnit(t *testing.T) {
	units := t.TempDir()
	wants := filepath.Join(units, "ceph-mgr.target.wants")
	check := func(when string, want bool) {
		t.Helper()
		if have, err := ManagerEnabled(units); have != want || err != nil {
			t.Errorf("%s: have %v, %v", when, have, err)
		}
	}
	check("without Ceph", false)
	if err := os.Mkdir(wants, 0o700); err != nil {
		t.Fatal(err)
	}
	check("without a link", false)
	if err := os.Symlink("/lib/systemd/system/ceph-mgr@.service", filepath.Join(wants, "ceph-mgr@pve1.service")); err != nil {
		t.Fatal(err)
	}
	check("with a link", true)
}
