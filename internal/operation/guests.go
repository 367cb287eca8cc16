package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/measured"
	"github.com/quorate/quorate/internal/wait"
)

// RunningOn returns the guests that run on a node. The request goes to the API of the node named by reader. The list is current, unlike
// /cluster/resources, which is up to 10 s old.
func (c *Cluster) RunningOn(ctx context.Context, reader, node string) ([]pve.Guest, error) {
	all, err := pve.ReadNodeGuests(ctx, c.Nodes.API(reader), node)
	return slices.DeleteFunc(all, func(g pve.Guest) bool { return !g.IsOn() }), err
}

// A GuestStatus is the current status of a guest, as its node reports it.
type GuestStatus struct {
	pve.Guest
	QEMU pve.GuestStatus // the qmpstatus of a VM; "" for containers
}

// Paused reports whether the QEMU process of a VM exists, but does not execute the guest at the moment, for whatever reason.
func (g GuestStatus) Paused() bool {
	return g.QEMU != "" && g.IsOn() && g.QEMU != pve.StatusRunning
}

// Exact returns the guest with the status that QEMU reports, such as "paused" instead of "running". That is also the status that
// /cluster/resources shows for a VM.
func (g GuestStatus) Exact() pve.Guest {
	g.Status = cmp.Or(g.QEMU, g.Status)
	return g.Guest
}

// String describes the guest in a sentence.
func (g GuestStatus) String() string {
	text := fmt.Sprintf("%s is %s on %s", g.Guest, g.Status, g.Node)
	if g.Paused() {
		text += ", but its QEMU state is " + string(g.QEMU)
	}
	if g.Lock.IsSet() {
		text += ", locked (" + string(g.Lock) + ")"
	}
	return text
}

// GuestStatus reads the current status of a guest from its node. The status in /cluster/resources is up to 10 s old.
func (c *Cluster) GuestStatus(ctx context.Context, g pve.Guest) (GuestStatus, error) {
	now, err := pve.ReadStrict[struct {
		Name   string          `json:"name" allow:"wrong"`
		Status pve.GuestStatus `json:"status"`
		QEMU   pve.GuestStatus `json:"qmpstatus" allow:"null"`
		Lock   pve.GuestLock   `json:"lock" allow:"null"`
		Memory measured.Number `json:"maxmem"`
	}](ctx, c.Nodes.API(g.Node), fmt.Sprintf("/nodes/%s/%s/%d/status/current", g.Node, g.Kind, g.VMID))
	if err == nil {
		g.Name = now.Name
		g.Status = now.Status
		g.Lock = now.Lock
		g.Memory = cmp.Or(g.Memory, int64(now.Memory.Or(0))) // /cluster/resources has no memory size yet for a new guest
	}
	return GuestStatus{Guest: g, QEMU: now.QEMU}, err
}

// FindGuest returns the current status of a guest. It first looks up the node, because the guest may have moved.
func (c *Cluster) FindGuest(ctx context.Context, vmid int) (g GuestStatus, err error) {
	m, err := c.Members(ctx)
	if err != nil {
		return g, err
	}
	all, err := pve.ReadGuests(ctx, c.Nodes.API(m.Node))
	for _, g := range all {
		if g.VMID == vmid {
			return c.GuestStatus(ctx, g)
		}
	}
	if err == nil {
		err = errors.New("the guest no longer exists")
	}
	return g, err
}

// A ServiceCheck reports whether the wait for an HA guest is over. state is the text for the progress line; if it is empty, the line
// has the HA state of the guest.
type ServiceCheck func(context.Context, pve.HAService) (done bool, state string, err error)

// WaitService reads the HA state of a guest until check returns true. verb is what HA has to do with it, such as "start".
func (c *Cluster) WaitService(ctx context.Context, verb string, g pve.Guest, limit time.Duration, check ServiceCheck) error {
	p := wait.Poll{Clock: c.Clock, What: fmt.Sprintf("HA to %s %s", verb, g), Limit: limit, Again: Passing, Show: c.showWait()}
	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		m, err := c.Members(ctx)
		if err != nil {
			return false, "", err
		}
		ha, err := c.StateReader().HA(ctx, m.Node)
		if err != nil {
			return false, "", err
		}
		s, _ := ha.Service(g.SID())
		done, state, err := check(ctx, s)
		return done, cmp.Or(state, fmt.Sprintf("its HA state is %q on %s", s.State, s.Node)), err
	})
}

// VMIDs returns the VMIDs of the guests that the user has named, such as "vm:100" or "mail". A bare number is returned without a check.
// The error is a *UsageError if the cluster has no such guest, or several with that name.
func (c *Cluster) VMIDs(ctx context.Context, selectors []pve.GuestSelector) ([]int, error) {
	readGuests := sync.OnceValues(func() ([]pve.Guest, error) {
		m, err := c.Members(ctx)
		if err != nil {
			return nil, err
		}
		return pve.ReadGuests(ctx, c.Nodes.API(m.Node))
	})

	var vmids []int
	for _, s := range selectors {
		if s.Name == "" && s.ID.Kind == "" {
			vmids = append(vmids, s.ID.VMID)
			continue
		}

		guests, err := readGuests()
		if err != nil {
			return nil, err
		}
		g, err := s.Find(guests)
		if err != nil {
			return nil, &UsageError{Text: err.Error()}
		}
		vmids = append(vmids, g.VMID)
	}
	return vmids, nil
}
