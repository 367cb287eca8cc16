package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

const orLimitNodes = ", or limit the guest to the nodes that have it with a strict HA rule"

// require checks a need that can be read only on the target itself, such as a path or a USB device. The argument missing is the issue to
// add if the target lacks it. If the need was not read, an issue with the outcome "unknown" is added instead. The result is true if the
// target is known to have it.
func (r *failover) require(a *attempt, n pve.Need, missing Issue) bool {
	a.needsLocalRead = true
	has, known := a.on.offer.Has[n.Name]
	switch {
	case !known:
		issue := r.unseenIssue(a.on.Name, n)
		issue.unseen = missing.Code
		isAssumedPresent := issue.remote && slices.Contains(r.assumed, a.on.Name)
		if !isAssumedPresent {
			a.add(issue)
		}
	case !has:
		missing.outcome = StaysOff
		a.add(missing)
	}
	return has
}

// tryMapping checks that a resource mapping lists enough free devices for the target.
func (r *failover) tryMapping(a *attempt, n pve.Need) {
	node := a.on.Name
	issue := Issue{Code: cluster.DeviceMissing, outcome: StaysOff,
		Fix: "add a device of " + node + " to the mapping, or limit the guest to the nodes that have one with an HA rule"}
	if n.Exclusive {
		if a.devices == nil {
			a.devices = map[string]int{}
		}
		a.devices[n.Name]++
	}

	switch devices := len(r.Failover.Mappings[n.Name][node]); {
	case !r.Failover.Complete:
		issue = unknownIssue("the mapping " + n.Name + " was not read")
	case devices == 0:
		issue.Text = fmt.Sprintf("the mapping %s (%s) has no device on %s", n.Name, n.Key, node)
	case a.devices[n.Name] > devices:
		issue.Text = fmt.Sprintf("the mapping %s (%s) has too few devices on %s", n.Name, n.Key, node)
	case n.Exclusive && a.on.devices[n.Name]+a.devices[n.Name] > devices:
		issue.outcome = MayNotStart // if two guests fail over together, either can get the device
		issue.Text = fmt.Sprintf("other guests use all devices of the mapping %s (%s) on %s", n.Name, n.Key, node)
	default:
		r.tryMapped(a, n)
		return
	}
	a.add(issue)
}

// tryMapped checks that the devices which a mapping lists for the target really exist there.
func (r *failover) tryMapped(a *attempt, n pve.Need) {
	node := a.on.Name
	issue := Issue{Code: cluster.DeviceMissing, outcome: StaysOff,
		Text: fmt.Sprintf("the mapping %s (%s) does not match what %s has", n.Name, n.Key, node),
		Fix:  "provide it on " + node + " and correct the mapping" + orLimitNodes}

	switch {
	case strings.HasPrefix(n.Name, "usb/"):
		issue.Text = fmt.Sprintf("the device of the mapping %s (%s) is not found on %s", n.Name, n.Key, node)
		issue.Fix = "plug such a device into " + node + " as the mapping says" + orLimitNodes
		r.require(a, n, issue)
	case !n.IsPCIMapping():
		r.require(a, n, issue)
	case a.on.offer.PCI == nil:
		a.add(unreadPCI(node))
	case !a.on.offer.PCI.Match(r.Failover.Mappings[n.Name][node]):
		a.add(issue)
	case n.Exclusive && a.on.offer.PCI.At(r.Failover.Mappings[n.Name][node][0].Path).IOMMUGroup == pve.NoIOMMUGroup:
		issue.outcome = MayNotStart
		issue.Text = fmt.Sprintf("the device of the mapping %s (%s) has no IOMMU group on %s", n.Name, n.Key, node)
		issue.Fix = "enable the IOMMU of " + node + ", and correct the mapping"
		a.add(issue)
	}
}

func unreadPCI(node string) Issue {
	issue := unknownIssue("the PCI devices of " + node + " were not read")
	issue.unseen = cluster.DeviceMissing
	return issue
}

func unreadGuests(t *target) Issue {
	return unknownIssue("the configurations of the guests on " + t.Name + " were not read")
}

// tryPCI checks a PCI device that is passed through by its address, without a mapping. On the target, that address can have the same model,
// another device, or none.
func (r *failover) tryPCI(a *attempt, v *service, n pve.Need) {
	issue := Issue{Code: cluster.DeviceMissing, outcome: MayNotStart,
		Text: fmt.Sprintf("the PCI device %s (%s) has no mapping", n.Name, n.Key),
		Fix:  "use a resource mapping with a device on each node that HA can choose"}
	own := r.Failover.Nodes[v.Node].PCI

	switch there := a.on.offer.PCI.At(n.Name); {
	case a.on.offer.PCI == nil:
		issue = unreadPCI(a.on.Name)
	case there.ID == "":
		issue.outcome = StaysOff
		issue.Text += ", and does not exist on " + a.on.Name
	case a.on.devices[n.Name] > 0:
		issue.Text += ", and another guest uses it on " + a.on.Name
	case n.Exclusive && there.IOMMUGroup == pve.NoIOMMUGroup:
		issue.Text += ", and has no IOMMU group on " + a.on.Name
		issue.Fix = "enable the IOMMU of " + a.on.Name
	case n.Exclusive && a.on.offer.HasUnreadGuests: // one of them may use the device
		issue = unreadGuests(a.on)
	case own == nil:
		issue = unreadPCI(v.Node)
	case own.At(n.Name).ID != there.ID:
		issue.Text += ", and is another model on " + a.on.Name
	default:
		return
	}
	a.add(issue)
}

// tryMount checks a path that the guest needs. If the path is inside a shared storage, the target has the same data only while that storage
// is active there. Otherwise the mount point can exist without the data.
func (r *failover) tryMount(a *attempt, v *service, n pve.Need) {
	storage := r.Failover.StorageOf(n)
	if !storage.IsShared() {
		r.tryPath(a, n)
		return
	}
	mount := attempt{on: a.on}
	r.tryStorage(&mount, v, pve.Need{Kind: pve.NeedStorage, Key: n.Key, Name: storage.ID})
	a.issues = append(a.issues, asUncertain(mount.issues)...)
	if has, known := a.on.offer.Has[n.Name]; known && !has {
		issue := a.missingPath(n)
		issue.mayBlockRelocation = true // the storage is shared, so the path can be missing on the next node too
		a.add(issue)
	}
}

// tryPath checks a bind mount or a passed-through disk. Proxmox VE does not verify the option shared, so the path must exist on the target
// even with that option.
func (r *failover) tryPath(a *attempt, n pve.Need) {
	issue := a.missingPath(n)
	exists := r.require(a, n, issue)
	isSameDisk := strings.HasPrefix(n.Name, "/dev/disk/by-id/") || strings.HasPrefix(n.Name, "/dev/disk/by-uuid/")
	switch {
	case !exists, n.Shared, isSameDisk:
	case strings.HasPrefix(n.Name, "/dev/"):
		issue.outcome = MayNotStart
		issue.Text = fmt.Sprintf("%s (%s) can be another disk on %s", n.Name, n.Key, a.on.Name)
		issue.Fix = "use its name in /dev/disk/by-id, or a volume on a shared storage"
		a.add(issue)
	default:
		a.notes = append(a.notes, fmt.Sprintf("%s (%s) can have other data on %s", n.Name, n.Key, a.on.Name))
	}
}

func (a *attempt) missingPath(n pve.Need) Issue {
	return Issue{Code: cluster.LocalPath, outcome: StaysOff,
		Text: fmt.Sprintf("%s (%s) does not exist on %s", n.Name, n.Key, a.on.Name),
		Fix:  "provide the same data at this path on " + a.on.Name + ", or use a volume on a shared storage"}
}

// tryDevice checks that the target has a device file that the guest needs.
func (r *failover) tryDevice(a *attempt, n pve.Need) {
	issue := a.missingPath(n)
	issue.Fix = "add such a device to " + a.on.Name + orLimitNodes
	r.require(a, n, issue)
}

// tryOptional checks a mount or a CD drive. The guest usually starts without it, so if the target lacks it, that is only a note. The
// exception is a CD drive of a VM with a newer machine version, which is required for the start.
func (r *failover) tryOptional(a *attempt, needs pve.GuestNeeds, n pve.Need) {
	if n.IsCDDrive() && needs.NeedsCDDrive(r.Failover.Version) {
		issue := a.missingPath(n)
		issue.Fix = "set " + n.Key + " to `none,media=cdrom`"
		r.require(a, n, issue)
		return
	}
	if has, known := a.on.offer.Has[n.Name]; known && !has {
		a.notes = append(a.notes, fmt.Sprintf("it runs without %s (%s)", n.Name, n.Key))
	}
}
