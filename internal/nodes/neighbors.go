package nodes

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// ErrNoNeighbor means that an address does not even answer ARP or neighbor discovery. The firewall of Proxmox VE cannot be the cause: it
// drops ping by default, but lets ARP and neighbor discovery pass.
var ErrNoNeighbor = errors.New("no machine answers")

// ErrPingBlocked means that an address does not answer ping, but does answer other packets.
var ErrPingBlocked = errors.New("a firewall blocks ping")

// errOldNeighbor means that the kernel is still checking an old entry of its neighbor table. That takes up to 8 seconds.
var errOldNeighbor = errors.New("the kernel is checking its old entry for this neighbor")

// NeighborAnswers reports whether an address has answered ARP or neighbor discovery. The node must have just pinged the address. The result
// is unknown for an address behind a router, and for some seconds while the kernel checks an old entry.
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

// whyNoPing returns an error that explains why an address has not answered pings of the default size.
func whyNoPing(ctx context.Context, s Shell, to netip.Addr) error {
	neighbor := NeighborAnswers(ctx, s, to)
	for tries := 5; tries > 0 && errors.Is(neighbor.Err(), errOldNeighbor); tries-- {
		ping(ctx, s, to.String(), "-c", "10") // waits 2 seconds, and the traffic makes the kernel go on checking the entry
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
