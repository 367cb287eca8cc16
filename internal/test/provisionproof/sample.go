package provisionproof

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// Homelab is the example of the documentation, as it is or for PVE 8. Its exporters have no TLS, because tests compare the writes of
// two runs, and certificates are random.
func Homelab(root string, v pvesim.Version) (*spec.Cluster, error) {
	const name = "examples/homelab.yaml"
	b, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		return nil, err
	}
	c, err := spec.Parse(name, b)
	if err != nil {
		return nil, err
	}
	c.Spec.Monitoring.Exporter.Secure = new(false)
	if v == pvesim.V84 {
		c.Spec.PVE.Major = 8
		c.Spec.Ceph.Release = "squid"
	}
	return c, nil
}

// NewWorld makes machines as c describes them, each with Proxmox VE installed and nothing else done. more
// alters what the fake is made of.
func NewWorld(c *spec.Cluster, v pvesim.Version, more ...func(*pvesim.Options)) (*World, error) {
	var machines []pvesim.Machine
	mgmt := c.Spec.Networks["mgmt"]
	for _, n := range c.Spec.Nodes {
		m := pvesim.Machine{Name: n.Name, Address: fmt.Sprintf("%s/%d", n.Management, mgmt.CIDR.Bits())}
		if mgmt.Gateway.IsValid() {
			m.Gateway = mgmt.Gateway.String()
		}
		for _, o := range n.OSDs {
			if o.Dev == "" {
				continue // the fake's own three empty disks
			}
			if m.Disks == nil {
				m.Disks = []pvesim.Disk{{Dev: "/dev/sda", Used: "BIOS boot"}}
			}
			m.Disks = append(m.Disks, pvesim.Disk{Dev: o.Dev})
		}
		machines = append(machines, m)
	}
	o := pvesim.Options{Version: v, Standalone: true, Machines: machines, RootPassword: RootPassword, Seed: 7, Real: pvesim.RealAll}
	for _, change := range more {
		change(&o)
	}
	fake, err := pvesim.New(o)
	if err != nil {
		return nil, err
	}
	known, err := nodes.OpenCertificates("")
	if err != nil {
		return nil, err
	}
	return &World{Fake: fake, Spec: c, Files: &MemFiles{}, Program: standIn, Certificates: known, Options: engine.Options{Parallel: 1}}, nil
}
