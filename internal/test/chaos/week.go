package chaos

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/sites"
)

const (
	day       = 24 * time.Hour
	wholeWeek = 7 * day
	// driftEvery is the time after which values change by themselves, such as temperatures and used space.
	driftEvery = 15 * time.Minute
)

// A week is an ordinary cluster with its normal work. It begins on a Monday at 08:00, with the installation of the product.
type week struct {
	*world
	site     sites.Site
	sequence *sequence

	described map[*guest]sites.Guest
	replicas  map[*guest]*replica
	backsUp   map[*node]bool
	lostDisks []string           // names of the OSDs whose disks are gone
	extra     map[string]float64 // share of a storage that is used beside its steady growth
	schedules bool               // pvescheduler starts the backup jobs
	unsavable *guest             // its backups fail
	targetOff bool               // the machine with the backups

	cachesAreFull bool          // see planFullMemory
	renewedAt     time.Duration // the certificates; 0 before that

	etcMu      sync.Mutex // the collectors run at the same time
	etc        fstest.MapFS
	etcVersion int // of the sequence
}

func newWeek(b *bundle, site sites.Site, monitoring setup, seed uint64, o options) *week {
	k := &week{
		site:      site,
		described: map[*guest]sites.Guest{},
		replicas:  map[*guest]*replica{},
		backsUp:   map[*node]bool{},
		extra:     map[string]float64{},
		schedules: true,
	}
	p := plan{seed: seed, aftermath: wholeWeek, shape: shape{
		nodes:       len(site.Nodes),
		osdsPerNode: len(where(site.Nodes[0].Disks, func(d sites.Disk) bool { return d.OSD })),
		links:       len(k.corosyncNetworks()),
		ha:          true,
		qdevice:     site.QDevice != "",
		bootTime:    site.BootTime,
		setup:       monitoring,
		probesLinks: true,
	}}
	o.prepare = k.populate
	o.equip = k.equip
	k.sequence = newSequence(b, p, o)
	return k
}

// populate gives a world without guests those of the site.
func (k *week) populate(w *world) {
	k.world = w
	w.master = w.nodes[0]
	delays := map[*node]time.Duration{}
	for _, described := range k.site.Guests {
		g := k.create(described)
		g.startsAfter = delays[g.node]
		seconds, _ := strconv.Atoi(pve.ParseProperties(pve.ParseGuestFile(described.Config)["startup"])["up"]) // 0 without it
		delays[g.node] += time.Duration(seconds) * time.Second
		g.running = g.wanted
		g.startedAt = longAgo
		if g.running {
			g.node.tasks = append(g.node.tasks, task{kind: g.taskPrefix() + "start", status: "OK", vmid: g.vmid, start: longAgo, end: longAgo + time.Minute})
		}
	}
	for _, n := range w.nodes {
		n.probesBlocked = k.site.Firewall
	}
}

func (k *week) create(described sites.Guest) *guest {
	config := pve.ParseGuestFile(described.Config)
	g := &guest{
		vmid:   described.VMID,
		kind:   described.Kind,
		name:   cmp.Or(config["name"], config["hostname"]),
		haID:   described.GuestID.String(),
		ha:     described.HA,
		onBoot: config["onboot"] == "1",
	}
	g.node = k.nodes[described.Node]
	g.wanted = !described.Off
	if g.ha {
		g.haState = "started"
		g.haRequested = "started"
	}
	if described.Replicated {
		k.replicas[g] = &replica{}
	}
	k.described[g] = described
	k.guests = append(k.guests, g)
	return g
}

// corosyncNetworks returns the network of each link.
func (k *week) corosyncNetworks() map[int]sites.Network {
	all := map[int]sites.Network{}
	for _, n := range k.site.Networks {
		for _, use := range n.Uses {
			if link, err := strconv.Atoi(strings.TrimPrefix(use, "corosync")); err == nil {
				all[link] = n
			}
		}
	}
	return all
}

// play runs the cluster and the product until a time.
func (k *week) play(ctx context.Context, end time.Duration) error {
	for ; k.now <= end; k.now += tick {
		time.Sleep(time.Until(k.origin.Add(k.now)))
		if err := k.playTick(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (k *week) playTick(ctx context.Context) error {
	s := k.sequence
	if k.now%driftEvery == 0 {
		k.changes++
	}
	k.step()
	k.replicate()
	k.stepJournals(s.plan.seed)
	if err := s.stepMonitors(ctx); err != nil {
		return err
	}
	for _, m := range s.monitors {
		m.noteGap()
	}
	return nil
}

// usedOf returns the used share of a storage.
func (k *week) usedOf(s sites.Storage) float64 {
	return s.Used + k.extra[s.ID] + s.Growth*float64(k.now.Truncate(driftEvery))/float64(day)
}

// current returns the site as the week has left it.
func (k *week) current() sites.Site {
	site := k.site
	site.Storages = slices.Clone(site.Storages)
	for i, s := range site.Storages {
		site.Storages[i].Used = k.usedOf(s)
	}
	site.Guests = nil
	for _, g := range k.guests {
		described := k.described[g]
		described.Node = g.node.id - 1
		described.Off = !g.running
		site.Guests = append(site.Guests, described)
	}
	return site
}
