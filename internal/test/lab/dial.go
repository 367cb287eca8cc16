package lab

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"time"
)

// Dial connects from a node. Names of nodes such as "pve2:9221" mean the address on link 0. Node 0 is the machine
// itself.
func (l *Lab) Dial(ctx context.Context, node int, network, addr string) (net.Conn, error) {
	var dialer net.Dialer
	if node == 0 {
		return dialer.DialContext(ctx, network, addr)
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	if host == "localhost" {
		host = "127.0.0.1"
	}
	if i := slices.IndexFunc(l.Nodes(), func(n int) bool { return NodeName(n) == host }); i >= 0 {
		host = l.Addr(i+1, Link0).String()
	}
	if net.ParseIP(host) == nil {
		return nil, fmt.Errorf("%s: a lab resolves only names of its nodes (use an address)", host)
	}
	// The dialer connects to an address on the calling goroutine, and so in the network of the node.
	return inNode(l, node, func() (net.Conn, error) { return dialer.DialContext(ctx, network, net.JoinHostPort(host, port)) })
}

// DialAsStranger connects to an IP address from a machine in the network of link 0 that is no node: from the switch.
func (l *Lab) DialAsStranger(ctx context.Context, network, addr string) (net.Conn, error) {
	const stranger = 199
	if err := l.ip(ctx, 0, fmt.Sprintf("address replace %s/24 dev %s", l.Addr(stranger, Link0), bridgeName(Link0, 0))); err != nil {
		return nil, err
	}
	return inNode(l, 0, func() (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, network, addr) })
}

// Listen opens a socket on a node. addr is an address such as "0.0.0.0:8006". Node 0 is the machine itself.
func (l *Lab) Listen(ctx context.Context, node int, network, addr string) (net.Listener, error) {
	var config net.ListenConfig
	if node == 0 {
		return config.Listen(ctx, network, addr)
	}
	return inNode(l, node, func() (net.Listener, error) { return config.Listen(ctx, network, addr) })
}

// ListenBeside listens in the network namespace of a process, such as the systemd of a machine that a test has booted.
func ListenBeside(pid, network, addr string) (net.Listener, error) {
	namespace, err := os.Open("/proc/" + pid + "/ns/net")
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	return inNamespace(namespace, func() (net.Listener, error) { return net.Listen(network, addr) })
}

// DialBeside connects to an IP address from the network namespace of a process.
func DialBeside(ctx context.Context, pid, network, addr string) (net.Conn, error) {
	namespace, err := os.Open("/proc/" + pid + "/ns/net")
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	return inNamespace(namespace, func() (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, network, addr) })
}

// HTTPClient returns a client that connects from a node. A request takes at most 30 seconds.
func (l *Lab) HTTPClient(node int) *http.Client {
	return &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true, // the node may be stopped meanwhile
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			return l.Dial(ctx, node, network, addr)
		},
	}}
}

// inNode calls open in the network namespace of a node; node 0 has the switches.
func inNode[T any](l *Lab, node int, open func() (T, error)) (value T, err error) {
	namespace, err := os.Open(l.namespace(node))
	if err != nil {
		return value, fmt.Errorf("%s: its network is gone: %w", NodeName(node), err)
	}
	defer namespace.Close()
	if value, err = inNamespace(namespace, open); err != nil {
		return value, fmt.Errorf("%s: %w", NodeName(node), err)
	}
	return value, nil
}
