package machine

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"time"
)

// A Network answers what package net does for this machine.
type Network struct {
	LookupHost func(ctx context.Context, host string) ([]string, error)
	Addresses  func() ([]net.Addr, error) // of the interfaces
}

// IsOwnHost reports whether a host name or an IP address means this machine. A name that cannot be resolved does not.
func (m *Machine) IsOwnHost(ctx context.Context, host string) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	network := cmp.Or(m.Network, &Network{LookupHost: net.DefaultResolver.LookupHost, Addresses: net.InterfaceAddrs})
	resolved, lookupErr := network.LookupHost(ctx, host)
	own, err := network.Addresses()
	if err := errors.Join(lookupErr, err); err != nil {
		m.Log.Debug("a host can count as another machine, because its address is unknown", "host", host, "err", err)
	}

	for _, address := range resolved {
		ip := net.ParseIP(address)
		hasIP := func(a net.Addr) bool {
			ofInterface, ok := a.(*net.IPNet)
			return ok && ofInterface.IP.Equal(ip)
		}
		if ip.IsLoopback() || slices.ContainsFunc(own, hasIP) {
			return true
		}
	}
	return false
}
