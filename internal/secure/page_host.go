package secure

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

var hostName = lazyregexp.New(`^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$`)

// IsHostName reports whether a text is a valid name in DNS.
func IsHostName(text string) bool { return hostName.MatchString(text) }

// CheckPageHost returns an error unless host is "", a host name or an IP address.
func CheckPageHost(host string) error {
	if _, err := netip.ParseAddr(host); host != "" && err != nil && !IsHostName(host) {
		return errors.New("write only a host name or an IP address of this machine, without https:// and without a port")
	}
	return nil
}

// PageNode returns whom the certificate of a page is for. host is the name or the IP address by which browsers reach the machine, or "".
func PageNode(machine, host string) Node {
	address, err := netip.ParseAddr(host)
	if err != nil && host != "" {
		return Node{Name: strings.ToLower(host)}
	}
	return Node{Name: machine, Addr: address}
}

// LocalAddress returns the address from which this machine reaches HOST:PORT. It sends no packet there.
func LocalAddress(ctx context.Context, hostAndPort string) (netip.Addr, error) {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	conn, err := dialer.DialContext(ctx, "udp", hostAndPort)
	if err != nil {
		return netip.Addr{}, fmt.Errorf("find the address of this machine: %w", err)
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap().WithZone(""), nil
}
