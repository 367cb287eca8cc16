package provisionproof

import (
	"regexp"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestADiskGetsASizeThatIsNoWholeGiB(t *testing.T) {
	w := twoMachines(t, pvesim.V93, `{vmid: 100, name: router, node: pve1, disks: [
      {bus: scsi0, storage: local, size: 512M}, {bus: scsi1, storage: local, size: 1.5G}, {bus: scsi2, storage: local, size: 1M}]}`)
	expect(t, w, applyChecked, operation.ExitOK)

	_, config, _ := w.Fake.RunCommand(1, "cat /etc/pve/nodes/pve1/qemu-server/100.conf", "")
	for bus, size := range map[string]string{"scsi0": "512M", "scsi1": "1536M", "scsi2": "1M"} {
		if !regexp.MustCompile(`(?m)^` + bus + `: .*,size=` + size + `\b`).MatchString(config) {
			t.Errorf("%s does not have the size %s:\n%s", bus, size, config)
		}
	}
	expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")
}
