package pbssim

import (
	"context"
	"io"
	"net"
	"sync"
)

// A Pipe is a listener in memory, with which a server and its client can run on the clock of testing/synctest.
type Pipe struct {
	arrived chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

// NewPipe returns an open Pipe.
func NewPipe() *Pipe { return &Pipe{arrived: make(chan net.Conn), closed: make(chan struct{})} }

// Dial connects to the server, whatever the address is.
func (p *Pipe) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	// Each direction needs a buffer, because both sides write at the same time in a handshake.
	client, nearClient := net.Pipe()
	server, nearServer := net.Pipe()
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // it ends when a side closes
		to.Close()
		from.Close()
	}
	go forward(nearServer, nearClient)
	go forward(nearClient, nearServer)

	select {
	case p.arrived <- server:
		return client, nil
	case <-p.closed:
	case <-ctx.Done():
	}
	client.Close()
	return nil, net.ErrClosed
}

// Accept implements net.Listener.
func (p *Pipe) Accept() (net.Conn, error) {
	select {
	case conn := <-p.arrived:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *Pipe) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

// Addr implements net.Listener.
func (p *Pipe) Addr() net.Addr { return &net.TCPAddr{Port: 8007} }
