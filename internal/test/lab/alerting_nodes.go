package lab

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

const forwardName = "forward"

// forward makes Prometheus and Alertmanager reachable on each node, at the addresses of a pager. targets has their two addresses.
func forward(ctx context.Context, l *Lab, targets string, ready func()) error {
	prometheus, alertmanager, _ := strings.Cut(targets, " ")
	for address, target := range map[string]string{"127.0.0.1:9922": prometheus, "127.0.0.1:9923": alertmanager} {
		server := &http.Server{Handler: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: target})}
		defer func() { _ = server.Close() }()
		for _, node := range l.Nodes() {
			listener, err := l.Listen(ctx, node, "tcp4", address)
			if err != nil {
				return err
			}
			go func() { _ = server.Serve(listener) }() // until Close
		}
	}
	ready()
	<-ctx.Done()
	return nil
}

// PagerUnitFile shows that a node has a pager. The lab cannot import the pager, because tests of the packages that the pager
// imports use the lab.
const PagerUnitFile = "/etc/systemd/system/quorate-alertmanager.service"

// showPager lets `quorate status` find the pager on each simulated node.
func (l *Lab) showPager(ctx context.Context, c *pvesim.Cluster) error {
	for _, node := range l.Nodes() {
		if exit, _, stderr := c.RunCommand(node, "tee "+PagerUnitFile, "# the pager of the lab\n"); exit != 0 {
			return errors.New(stderr)
		}
		dial := func(ctx context.Context, network, address string) (net.Conn, error) {
			return l.Dial(ctx, node, network, address)
		}
		onNode := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: 3 * time.Second}
		c.ServeLocal(node, func(url string) (string, error) { return pvesim.Curl(ctx, onNode, url) })
	}
	return nil
}
