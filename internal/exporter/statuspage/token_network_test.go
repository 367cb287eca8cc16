package statuspage_test

import (
	"context"
	"io"
	"net"
	"sync"
	"syscall"
)

// A network connects an exporter with simulated nodes in memory, so that both can run on the clock of testing/synctest.
type network struct {
	mu        sync.Mutex
	listeners map[string]*listener // by address
}

type listener struct {
	address *net.TCPAddr
	arrived chan net.Conn
	closed  chan struct{}
	close   func()
}

func (n *network) listen(ip net.IP) net.Listener {
	l := &listener{address: &net.TCPAddr{IP: ip, Port: 8006}, arrived: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() { close(l.closed) })

	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[l.address.String()] = l
	return l
}

func (n *network) dial(ctx context.Context, _, address string) (net.Conn, error) {
	n.mu.Lock()
	l := n.listeners[address]
	n.mu.Unlock()

	client, server := bufferedPipe()
	select {
	case l.arrived <- server:
		return client, nil
	case <-l.closed:
	case <-ctx.Done():
	}
	client.Close()
	return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: l.address, Err: syscall.ECONNREFUSED}
}

func refuse(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }

// bufferedPipe is net.Pipe with a buffer in each direction. In a handshake of TLS, both sides write at the same time.
func bufferedPipe() (client, server net.Conn) {
	client, nearClient := net.Pipe()
	server, nearServer := net.Pipe()
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // it ends when a side closes
		to.Close()
		from.Close()
	}
	go forward(nearServer, nearClient)
	go forward(nearClient, nearServer)
	return client, server
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.arrived:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.close()
	return nil
}

func (l *listener) Addr() net.Addr { return l.address }
