package statuspage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A containerSpace is the root disk of a container.
type containerSpace struct {
	name     string
	severity cluster.Severity
	cluster.ContainerDisk
}

// nearlyFullContainers returns the running containers whose root disk is nearly full, the fullest first. Proxmox VE
// reports no usage for their other mount points, or for the disks of VMs.
func nearlyFullContainers(s cluster.State, guests []verdict.GuestCondition, load loads) (all []containerSpace) {
	for _, g := range guests {
		disk := load.containerRoot(g)
		if severity := verdict.ContainerDiskSeverity(s, g.Guest, disk); severity != "" {
			all = append(all, containerSpace{g.Guest.String(), severity, disk})
		}
	}

	slices.SortStableFunc(all, func(a, b containerSpace) int { return cmp.Compare(b.Used, a.Used) })
	return all
}

// containerRoot returns the root disk of a running container, or zero if that is unknown.
func (l loads) containerRoot(g verdict.GuestCondition) cluster.ContainerDisk {
	id := g.ID().Label()
	if g.Kind != pve.KindContainer || !g.IsOn() || !l.areCurrent(id, g.Condition) || l.diskSize[id] <= 0 {
		return cluster.ContainerDisk{}
	}
	return cluster.ContainerDisk{Size: int64(l.diskSize[id]), Used: l.disk[id] / l.diskSize[id]}
}

// addContainers adds the result of nearlyFullContainers to the card of storages. The containers share one line that
// is always shown, so that they cannot push the storages off the card.
func (c *card) addContainers(containers []containerSpace) {
	if len(containers) == 0 {
		return
	}

	var names []string
	for _, v := range containers {
		names = append(names, v.name)
	}
	text := fmt.Sprintf("%s %.0f %% used", human.Plural(len(names), "root disk", "root disks up to"), 100*containers[0].Used)
	line := verdict.Line{Severity: cluster.Warning, Name: human.ShortList(names), Text: text}
	for _, v := range containers {
		line.Severity = cluster.Worst(line.Severity, v.severity)
	}

	c.lines = slices.Insert(c.lines, min(len(c.lines), maxCardLines-1), line)

	answer := human.Count(len(names), "container") + " low on space"
	if isFault(c.Severity) { // otherwise the storage would get the color of the containers
		answer = c.Answer + "; " + answer
	}
	c.Answer = answer
	c.Severity = cluster.Worst(c.Severity, line.Severity)
}
