package connect

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

const (
	flagSkipSMART = "--pve.skip-smart"

	// smartComment in the block says that a run has searched for hard disks. That is done only once, because the request can block a worker
	// of pvedaemon.
	smartComment = "# With " + flagSkipSMART + " among your flags, hard disks can sleep, and the health of disks is not read."
)

// chooseSMART asks whether the exporter may wake the hard disks of the cluster. Without an answer it does, so that a failing disk is reported.
func (r *Run) chooseSMART(ctx context.Context, t *target) error {
	isChosen := t.flags.values(flagSkipSMART) != nil || t.flags.values("--no-pve.skip-smart") != nil
	if isChosen || slices.ContainsFunc(t.flags.block, func(l flagLine) bool { return l.text == smartComment }) {
		return nil
	}
	nodes := r.nodesWithHardDisks(ctx, t.cluster.api)
	if nodes == nil {
		return nil
	}

	fact := "Quorate reads the health of all disks twice a day, which wakes sleeping hard disks on " + human.ShortList(nodes) + "."
	if r.Ask == nil {
		t.api.notes = append(t.api.notes, fact+" To prevent that, add "+flagSkipSMART+" to "+t.file(flagsName)+", and run this command again")
		return nil
	}

	r.report(fact + " Without that read, no failing disk of this cluster is reported.")
	for {
		answer, err := r.Ask("Type sleep to let them sleep, or press Enter to read their health")
		if answer == "" || err != nil {
			return err
		}
		if strings.EqualFold(answer, "sleep") {
			t.wantFlags.own = append(t.wantFlags.own, flagLine{text: flagSkipSMART, name: flagSkipSMART})
			return nil
		}
	}
}

// nodesWithHardDisks returns the nodes with a disk that can sleep. It wakes none.
func (r *Run) nodesWithHardDisks(ctx context.Context, api pve.API) []string {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	resources, err := pve.ReadResources(ctx, api)
	if err != nil {
		r.Machine.Log.Debug("the nodes are not searched for hard disks", "err", err)
	}

	// If a disk hangs, pvestatd usually does too, and its node is then not "online".
	online := slices.DeleteFunc(resources, func(n pve.Resource) bool { return n.Type != "node" || n.Status != "online" })
	found, _ := parallel.MapLimit(online, 4, func(n pve.Resource) (bool, error) {
		disks, err := pve.Read[[]pve.Disk](ctx, api, pve.NodePath(n.Node, "disks/list?skipsmart=1"))
		if err != nil {
			r.Machine.Log.Debug("a node is not searched for hard disks", "node", n.Node, "err", err)
		}
		return slices.ContainsFunc(disks, canSleep), nil
	})

	var nodes []string
	for k, n := range online {
		if found[k] {
			nodes = append(nodes, n.Node)
		}
	}
	slices.SortFunc(nodes, human.CompareNames)
	return nodes
}

// canSleep reports whether a disk may rotate, and is not kept busy by Ceph or by the node's own system.
func canSleep(d pve.Disk) bool {
	isBusy := len(d.OSDList) > 0 || d.Used == "BIOS boot"
	return (d.Type == "hdd" || d.Type == "usb") && !isBusy
}
