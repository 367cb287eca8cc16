package pve

import "context"

// A Pressure has the time in percent for which some process has waited for a resource (the kernel's PSI). Proxmox VE 8 has none.
type Pressure struct {
	CPU    Measured `json:"pressurecpusome"`
	IO     Measured `json:"pressureiosome"`
	Memory Measured `json:"pressurememorysome"`
}

// Shares returns the known values from 0 to 1, by the name of their resource.
func (p Pressure) Shares() map[string]float64 {
	shares := map[string]float64{}
	for resource, percent := range map[string]Measured{"cpu": p.CPU, "io": p.IO, "memory": p.Memory} {
		if percent.Known && percent.V >= 0 && percent.V <= 100 {
			shares[resource] = percent.V / 100
		}
	}
	return shares
}

// ReadVMPressures returns the pressure of the last 10 s for each running VM of a node, by VMID. The node reads only /proc and its cgroups
// for that. Its list of containers would run two programs for each.
func ReadVMPressures(ctx context.Context, api API, node string) (map[int]Pressure, error) {
	rows, err := Read[[]struct {
		VMID Int `json:"vmid"`
		Pressure
	}](ctx, api, NodePath(node, KindVM))

	all := map[int]Pressure{}
	for _, row := range rows {
		if row.Pressure != (Pressure{}) {
			all[int(row.VMID.V)] = row.Pressure
		}
	}
	return all, err
}
