package forecast

import (
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyARawVolumeOfAContainerNeedsTheContentTypeRootdir(t *testing.T) {
	for volume, want := range map[string]string{
		"vms:vm-201-disk-0":      "rootdir",
		"tank:subvol-201-disk-0": "",
	} {
		if got := contentTypeOf(pve.Guest{Kind: pve.KindContainer}, pve.Need{Kind: pve.NeedVolume, Name: volume}); got != want {
			t.Errorf("%s needs %q, want %q", volume, got, want)
		}
	}
}
