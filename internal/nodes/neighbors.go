package nodes

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// ErrNoNeighbor means that an address does not even answer ARP or neighbor discovery. The firewall of Proxmox VE drops ping by
// default, but lets these pass.
var ErrNoNeighbor = errors.New("no machine answers")

// ErrPingBlocked means that an address answers no ping, but other packets.
var ErrPingBlocked = errors.New("a firewall blocks ping")

// errOldNeighbor lasts for up to 8 seconds.
var errOldNeighbor = errors.New("the kernel is checking its old entry for this neighbor")

// NeighborAnswers reports whether an address that a node has just pinged has answered ARP or neighbor discovery. That is unknown
// behind a router, and for some seconds while the kernel checks an old entry.
func NeighborAnswers(ctx context.Context, s Shell, to netip.Addr) Known[bool] {
	return runAndParse(ctx, s, parseNeighbor, Query("ip", "neighbor", "show", to.String()))
}

func parseNeighbor(out string) (bool, error) {
	switch words := strings.Fields(out); {
	case slices.Contains(words, "REACHABLE"):
		return true, nil
	case slices.Contains(words, "FAILED"), slices.Contains(words, "INCOMPLETE"):
		return false, nil
	case slices.Contains(words, "DELAY"), slices.Contains(words, "PROBE"):
		return false, errOldNeighbor
	}
	return false, errors.New("the kernel has no current entry for this neighbor")
}

// whyNoPing explains why an address has answered no small ping.
func whyNoPing(ctx context.Context, s Shell, to netip.Addr) error {
	neighbor := NeighborAnswers(ctx, s, to)
	for tries := 5; tries > 0 && errors.Is(neighbor.Err(), errOldNeighbor); tries-- {
		ping(ctx, s, to.String(), "-c", "10") // takes 2 seconds, and keeps the entry in use
		neighbor = NeighborAnswers(ctx, s, to)
	}

	answers, known := neighbor.Get()
	switch {
	case known && !answers:
		return fmt.Errorf("%w at %s", ErrNoNeighbor, to)
	case known, cephAnswers(ctx, s, to): // the machine answers ARP or TCP, so only ping is dropped
		return fmt.Errorf("%w to %s", ErrPingBlocked, to)
	}
	return fmt.Errorf("%s answers no ping: a firewall blocks it, or the network is down", to)
}

// cephAnswers reports whether the first OSD or the monitor at an address accepts a connection.
func cephAnswers(ctx context.Context, s Shell, to netip.Addr) bool {
	const firstOSDPort, monitorPort = 6800, 3300
	open, err := OpenPorts(ctx, s, to, firstOSDPort, monitorPort)
	return err == nil && len(open) > 0
}
