package repair

import (
	"cmp"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// whyNoNewOSD returns why Proxmox VE would refuse to create the new OSD, for reasons other than the new data disk. Proxmox VE makes these
// checks only when the OSD is created, and by then the old one is destroyed.
func (r *OSDReplacement) whyNoNewOSD(o *op.Op, v osdView) (operation.Reasons, error) {
	hasNewOSD := v.target.osd != nil || v.target.creating
	awaitsNewDisk := v.old == nil && r.Disk == "" // this run neither destroys nor creates an OSD
	if hasNewOSD || awaitsNewDisk {
		return nil, nil
	}
	if why := r.whyNoDB(v); len(why) > 0 {
		return why, nil
	}
	why, err := whyNoCephFiles(o, v.Node)
	if err == nil && len(why) == 0 {
		why, err = whyNoOSDAddress(o, v.Node)
	}
	return op.Reworded(why, "Proxmox VE would not create an OSD on "+v.Node+": ", ""), err
}

// whyNoCephFiles returns a reason if a node lacks ceph-volume, or if its /etc/ceph/ceph.conf is not the link to /etc/pve. Running OSDs work
// without both, but Proxmox VE needs them to create one.
func whyNoCephFiles(o *op.Op, node string) (operation.Reasons, error) {
	exist, err := nodes.PathsExist(o.Ctx, o.Nodes.Shell(node), "/usr/sbin/ceph-volume", nodes.CephConfigFile)
	if err != nil {
		return nil, err
	}
	hasProgram, hasConfig := exist[0], exist[1]
	if !hasProgram {
		return operation.Because(noCephVolume, "ceph-volume is missing; run `apt install ceph-volume` there"), nil
	}
	if !hasConfig { // Proxmox VE creates a missing link by itself
		return nil, nil
	}

	target, err := o.Output(node, nodes.Query("readlink", nodes.CephConfigFile))
	if err != nil && !nodes.ExitedWith(err, 1) { // readlink exits with 1 if the file is not a link
		return nil, err
	}
	if strings.TrimSpace(target) != cephop.ConfPath {
		return operation.Because(cephConfNotLinked, "%s is not a link to %s; compare the two files, then run `ln -sf %[2]s %[1]s` there",
			nodes.CephConfigFile, cephop.ConfPath), nil
	}
	return nil, nil
}

// whyNoOSDAddress returns a reason if Proxmox VE would find no address of the node in the network for OSDs. Proxmox VE passes the whole
// value of cluster_network or public_network to ip(8), so a list of networks fails, although Ceph accepts one.
func whyNoOSDAddress(o *op.Op, node string) (operation.Reasons, error) {
	text, err := o.ReadFile(node, cephop.ConfPath)
	if err != nil {
		return nil, err
	}
	conf, err := cephconf.Parse([]byte(text))
	if err != nil {
		return nil, err
	}

	network := cmp.Or(conf["global"]["cluster_network"], conf["global"]["public_network"])
	if network == "" {
		return nil, nil
	}
	if strings.ContainsAny(network, ",; \t") {
		return operation.Because(noOSDAddress, "it accepts only one network for OSDs, but %s has %s; "+
			"follow \"Replace the disk by hand\" (`quorate runbook replace-disk`), and create the OSD with ceph-volume", cephop.ConfPath, network), nil
	}

	found, err := o.Output(node, nodes.Query("ip", "address", "show", "to", network, "up"))
	if err != nil || strings.TrimSpace(found) != "" {
		return nil, err
	}
	return operation.Because(noOSDAddress, "the node has no address in %s; compare `ip address` there with %s", network, cephop.ConfPath), nil
}
