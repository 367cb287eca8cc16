package operatelab

import (
	"fmt"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// InjectNewerQEMU lets the API report QEMU 10.1 for a node, and its machine version for some running VMs there.
func (l *Lab) InjectNewerQEMU(node string, vmids ...int) {
	answer := func(path, data string) {
		l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/" + node + path, Status: 200, Body: `{"data":` + data + `}`})
	}

	answer("/capabilities/qemu/machines", `[{"id":"pc-q35-10.1","type":"q35","version":"10.1"}]`)
	for _, vmid := range vmids {
		const status = `{"name":%q,"status":"running","qmpstatus":"running","running-machine":"pc-q35-10.1+pve0"}`
		g, _ := l.State().Guest(vmid)
		answer(fmt.Sprintf("/qemu/%d/status/current", vmid), fmt.Sprintf(status, g.Name))
	}
}
