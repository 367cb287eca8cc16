package sites

import (
	"fmt"
	"time"
)

// Demo is the cluster of the simulated demo: the hardware of Company, with two OSDs and four guests on each node. It has at least
// three nodes.
func Demo(nodes int) Site {
	s := Company()
	s.Name = "demo"
	s.Firewall = false
	s.Files = nil
	s.BootTime = 5 * time.Second
	s.Jobs = s.Jobs[:1]
	s.Storages = []Storage{
		{ID: "local", Type: "dir", Content: "iso,vztmpl,backup", Size: 430 * GiB, Used: 0.12},
		{ID: "rbd", Type: "rbd", Content: "images,rootdir", Size: int64(nodes) * 2 * 3576 * GiB / 3, Used: 0.31},
		{ID: "pbs", Type: "pbs", Content: "backup", Size: int64(nodes) * 4 * TiB, Used: 0.46},
	}
	s.Nodes = nil
	for range nodes {
		n := server(milan(), 128*GiB)
		n.Disks = n.Disks[:3]
		s.Nodes = append(s.Nodes, n)
	}
	s.Guests = demoGuests(nodes)
	return s
}

func demoGuests(nodes int) []Guest {
	const onBoot = "onboot: 1"
	all := []Guest{
		vm(100, "mail", 0, "rbd", 8*GiB).underHA(),
		vm(101, "web1", 0, "rbd", 4*GiB).underHA(),
		vm(102, "web2", 1, "rbd", 4*GiB).underHA(),
		vm(103, "db1", 2, "rbd", 32*GiB).underHA(),
		vm(104, "ci-runner", 2, "rbd", 16*GiB, onBoot),
		container(105, "dns1", 0, "rbd", GiB).underHA(),
		container(106, "dns2", 2, "rbd", GiB).underHA(),
		container(107, "wiki", 1, "rbd", 2*GiB, onBoot),
		vm(108, "files", 1, "rbd", 8*GiB).underHA(),
		vm(109, "old-crm", 2, "rbd", 4*GiB).off(),
		vm(110, "erp", 0, "rbd", 16*GiB, onBoot),
		vm(111, "gitlab", 1, "rbd", 16*GiB, onBoot),
	}
	for node := 3; node < nodes; node++ {
		vmid := 100 + len(all)
		all = append(all,
			vm(vmid, fmt.Sprint("web", node), node, "rbd", 4*GiB).underHA(),
			vm(vmid+1, fmt.Sprint("db", node-1), node, "rbd", 16*GiB).underHA(),
			vm(vmid+2, fmt.Sprint("worker", node-2), node, "rbd", int64(1+node%4)*8*GiB, onBoot),
			container(vmid+3, fmt.Sprint("cache", node-2), node, "rbd", 4*GiB, onBoot))
	}
	return all
}
