package provisionproof

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// RunningCluster starts a cluster with Ceph that was built by hand. Each fourth guest is a container, and half of the first 500 are under
// HA. o has further options. login is a cluster file with only the nodes and the access to them.
func RunningCluster(nodes, guests int, o pvesim.Options) (fake *pvesim.Cluster, login string, err error) {
	o.RootPassword = RootPassword
	for i := range nodes {
		o.Machines = append(o.Machines, pvesim.Machine{Address: fmt.Sprintf("10.0.10.%d/24", 11+i), MemoryBytes: 512 << 30})
	}
	if fake, err = pvesim.New(o); err != nil {
		return nil, "", err
	}

	errs := []error{fake.ServeSSH(), fake.SpreadCeph(2), fake.PutOSDsOnDisks(), fake.AddStorage("vm-storage", "rbd", 1<<44, 1<<38)}
	for i := range guests {
		g := pvesim.Guest{VMID: 100 + i, Node: 1 + i/4%nodes, Name: fmt.Sprint("guest", i), Container: i%4 == 3, DiskBytes: 1 << 30, Storage: "vm-storage"}
		errs = append(errs, fake.AddVM(g))
		if i%2 == 0 && i < 500 {
			errs = append(errs, fake.AddHAResource(pvesim.HAResource{SID: fmt.Sprint("vm:", g.VMID)}))
		}
	}
	if err := errors.Join(errs...); err != nil {
		fake.Close()
		return nil, "", err
	}
	fake.Advance(90 * time.Second)

	var file strings.Builder
	file.WriteString(`apiVersion: quorate/v1
kind: Cluster
metadata: {name: lab1}
spec:
  access:
    api: {password: {env: PVE_ROOT_PASSWORD}}
    ssh: {password: {env: PVE_ROOT_PASSWORD}}
  networks: {mgmt: {cidr: 10.0.10.0/24}}
  nodes:
`)
	for i := 1; i <= nodes; i++ {
		n := fake.Node(i)
		fmt.Fprintf(&file, "    - {name: pve%d, management: 10.0.10.%d, hostKey: %q, endpoint: {api: %q, ssh: %q}}\n", i, 10+i, n.SSHHostKey(), n.Addr(), n.SSHAddr())
	}
	return fake, file.String(), nil
}
