package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A silent node does not show for which storage it waits. If a file server without running guests explains the silence as well, such as a
// NAS for backups, the storage of the guests is only suspected. That is a warning, which names the guests.

// A suspicion has the storages for which one silent node may wait, and its running guests on them.
type suspicion struct {
	withGuests, withoutGuests []string
	guests                    []pve.Guest
}

// GuestsOnSuspectedStorage returns the watched guests whose storage may hang, although one without guests can be the cause too.
func GuestsOnSuspectedStorage(s cluster.State) (all []pve.Guest) {
	for _, n := range s.Nodes {
		if s.Watches(n.Name) {
			all = append(all, suspicionOn(s, n).guests...)
		}
	}
	return all
}

func suspicionOn(s cluster.State, n cluster.Node) (found suspicion) {
	if !n.WaitsForStorage {
		return found
	}

	for _, v := range s.Storages {
		if v.Node != n.Name {
			continue
		}
		guests := guestsOfWaitingNode(s, v)
		if guests == nil {
			continue
		}
		if others := otherCausesOfSilence(s, v); len(others) > 0 {
			found.withGuests = append(found.withGuests, v.Name)
			found.withoutGuests = append(found.withoutGuests, others...)
			found.guests = append(found.guests, guests...)
		}
	}

	slices.Sort(found.withGuests)
	slices.Sort(found.withoutGuests)
	slices.SortFunc(found.guests, func(a, b pve.Guest) int { return a.VMID - b.VMID })
	found.withoutGuests = slices.Compact(found.withoutGuests)
	found.guests = slices.CompactFunc(found.guests, func(a, b pve.Guest) bool { return a.VMID == b.VMID })
	return found
}

// otherCausesOfSilence returns the storages on file servers without running guests that explain the silent nodes as well as a storage
// with guests does.
func otherCausesOfSilence(s cluster.State, withGuests cluster.Storage) (names []string) {
	for _, v := range s.Storages {
		if v.Node == withGuests.Node && v.Name != withGuests.Name && v.Shared && isOnFileServer(s, v.Name) {
			names = append(names, v.Name)
		}
	}
	if names == nil {
		return nil
	}

	serversInUse := map[string]bool{}
	for _, v := range s.Storages {
		if guestsOfWaitingNode(s, v) != nil {
			serversInUse[serverOf(s, v.Name)] = true
		}
	}

	return slices.DeleteFunc(names, func(name string) bool {
		return serversInUse[serverOf(s, name)] || !explainsSilence(s, name, withGuests.Name)
	})
}

// explainsSilence reports whether the storage other fits the nodes as well as the storage withGuests. Each silent node with the latter
// must have it too. And it must not work on a node that reports, unless both do.
func explainsSilence(s cluster.State, other, withGuests string) bool {
	otherWorks, bothWork := false, false
	for _, n := range s.Nodes {
		v, hasOther := storageOn(s, n.Name, other)
		ofGuests, hasGuestStorage := storageOn(s, n.Name, withGuests)
		switch {
		case !n.Online || n.ShutsDown:
		case n.Silent && hasGuestStorage && !(hasOther && v.CanBlockPvestatd()):
			return false
		case !n.Silent && v.Available:
			otherWorks = true
			bothWork = bothWork || ofGuests.Available
		}
	}
	return !otherWorks || bothWork
}

func storageOn(s cluster.State, node, name string) (cluster.Storage, bool) {
	return lookup.First(s.Storages, func(v cluster.Storage) bool { return v.Node == node && v.Name == name })
}

// isOnFileServer reports whether a storage is a mounted file system, and not in the cluster's own Ceph, whose faults are known.
func isOnFileServer(s cluster.State, name string) bool {
	switch config := baseOf(s, name); config.Type {
	case "nfs", "cifs", "glusterfs", "dir", "btrfs":
		return true
	case "cephfs":
		return !config.InOwnCeph()
	}
	return false
}

// serverOf returns the address of the server of a storage. If the configuration has none, the name of a storage stands for it.
func serverOf(s cluster.State, name string) string {
	config := baseOf(s, name)
	return cmp.Or(config.Server, config.Rest["portal"], config.ID)
}

// baseOf returns the storage that holds the data of another one: the iSCSI target below LVM, or the share in which a directory lies.
// Most storages are their own base.
func baseOf(s cluster.State, name string) pve.Storage {
	config := configOf(s, name)
	base, _, _ := strings.Cut(config.Rest["base"], ":")
	if below, isInMount := strings.CutPrefix(config.Path, "/mnt/pve/"); isInMount && config.Type == "dir" {
		base, _, _ = strings.Cut(below, "/")
	}

	if found := configOf(s, base); found.Type != "" {
		return found
	}
	return config
}

// configOf returns the configuration of a storage. If that was not read, it has only the name and the type.
func configOf(s cluster.State, name string) pve.Storage {
	if s.Failover != nil {
		if config, isKnown := s.Failover.Storages[name]; isKnown {
			return config
		}
	}

	v, _ := lookup.First(s.Storages, func(v cluster.Storage) bool { return v.Name == name })
	if v.Config != nil {
		return *v.Config
	}
	return pve.Storage{ID: name, Type: v.Type}
}

// silentNodeProblem returns the problem of a node whose pvestatd reports nothing.
func silentNodeProblem(s cluster.State, n cluster.Node) cluster.Problem {
	p := cluster.Problem{Code: cluster.NodeStatusUnknown, Severity: cluster.Warning, Subject: n.Name}
	found := suspicionOn(s, n)
	if found.guests == nil {
		p.Text = n.SilenceText() + "; check `systemctl status pvestatd` and the storages there"
		return p
	}

	for _, g := range found.guests {
		p.Guests = append(p.Guests, cluster.GuestOf(g))
	}
	p.Text = fmt.Sprintf("pvestatd on %s reports nothing; it probably waits for storage %s, and %s disks on %s",
		n.Name, strings.Join(slices.Concat(found.withGuests, found.withoutGuests), " or "),
		runningGuestsHave(len(p.Guests)), human.ShortList(found.withGuests))
	p.Next = "if their storage is the cause, these guests hang, so test one of them"
	return p
}
