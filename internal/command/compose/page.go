package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

// A page says where the exporter is.
type page struct {
	node   secure.Node // of its certificate
	url    string      // for the links of messages
	target string      // HOST:PORT for Prometheus
}

// locatePage sets s.page. By default its link has an IP address, because a phone seldom resolves the name of this machine.
func (s *stack) locatePage(ctx context.Context) error {
	if err := secure.CheckPageHost(s.PageHost); err != nil {
		return fmt.Errorf("QUORATE_PAGE_ADDRESS in .env: %w", err)
	}
	host, port, err := net.SplitHostPort(s.ListenAddress)
	if err != nil {
		return errors.New("QUORATE_LISTEN_ADDRESS in .env: write HOST:PORT, or :PORT for all addresses of this machine")
	}
	if ip, _ := netip.ParseAddr(host); ip.IsUnspecified() { // a name is no such address
		host = ""
	}

	s.page.target = net.JoinHostPort(host, port)
	if host == "" || host == "127.0.0.1" {
		s.page.target = "localhost:" + port // the label instance of the stored series
	}

	if host = cmp.Or(s.PageHost, host); host == "" {
		host = s.addressTowardsCluster(ctx)
	}
	s.page.node = secure.PageNode(s.machine, host)
	s.page.url = "https://" + net.JoinHostPort(host, port) + "/"
	return nil
}

// addressTowardsCluster returns the name of this machine if no node has a route, because the monitoring must also start in an outage.
func (s *stack) addressTowardsCluster(ctx context.Context) string {
	for _, node := range s.NodeURLs {
		u, err := url.Parse(node)
		if err != nil {
			continue // the exporter reports it
		}
		address, err := secure.LocalAddress(ctx, net.JoinHostPort(u.Hostname(), pve.DefaultPort))
		if err == nil {
			return address.String()
		}
		s.Log.Debug("a node does not show the address of this machine", "err", err)
	}
	s.Log.Warn("the links of messages have the name of this machine, because it has no route to a node; QUORATE_PAGE_ADDRESS in .env sets another")
	return s.machine
}
