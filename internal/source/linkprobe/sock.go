package linkprobe

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
)

type sockKind string

const (
	udpSock  sockKind = "UDP"
	rawSock  sockKind = "raw ICMP"  // needs CAP_NET_RAW
	pingSock sockKind = "ping ICMP" // needs a group in the sysctl net.ipv4.ping_group_range
)

// A sock is a socket whose method recv also returns the time at which the kernel received each packet.
type sock struct{ net.Conn }

type datagram struct {
	data []byte // points into the buffer that was passed to recv
	from netip.AddrPort
	at   time.Time // when the kernel received it; zero if not known
}

// RawICMP opens a socket for Config.RawICMP. It needs CAP_NET_RAW.
func RawICMP(is4 bool) (*os.File, error) { return newSocket(rawSock, is4) }

// openSock opens a socket with the address local. If remote is valid, the socket is connected to it.
func openSock(kind sockKind, local, remote netip.AddrPort) (*sock, error) {
	file, err := newSocket(kind, local.Addr().Is4())
	if err != nil {
		return nil, err
	}
	return useSock(file, kind, local, remote)
}

// useSock is like openSock, but uses the existing socket in file. It closes file, and the result has its own descriptor.
func useSock(file *os.File, kind sockKind, local, remote netip.AddrPort) (*sock, error) {
	defer file.Close()
	if err := setUp(file, kind, local, remote); err != nil {
		return nil, err
	}
	conn, err := net.FileConn(file)
	if err != nil {
		return nil, newSocketError("use a "+string(kind)+" socket", err)
	}
	return &sock{conn}, nil
}

func (s *sock) close() { _ = s.Close() }

func (s *sock) recv(buf []byte) (d datagram, err error) {
	var control [64]byte
	var n, size int
	raw, isRaw := s.Conn.(*net.IPConn)
	if isRaw {
		n, size, _, _, err = raw.ReadMsgIP(buf, control[:])
	} else { // package net represents a ping socket as a UDPConn too
		n, size, _, d.from, err = s.Conn.(*net.UDPConn).ReadMsgUDPAddrPort(buf, control[:])
	}
	if err != nil {
		return datagram{}, err
	}
	d.data = buf[:n]
	d.at = receiveTime(control[:size])

	// A raw IPv4 socket returns the IP header before the ICMP message.
	if isRaw && raw.LocalAddr().(*net.IPAddr).IP.To4() != nil {
		if h, err := ipv4.ParseHeader(d.data); err == nil {
			d.data = d.data[h.Len:]
		}
	}
	return d, nil
}

type socketError struct {
	operation string
	err       error
}

// newSocketError returns the error of a socket operation, without the addresses that package net adds. The same error then has the same
// text for all peers, and is logged only once.
func newSocketError(operation string, err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		err = errno
	}
	return &socketError{operation, err}
}

func (e *socketError) Error() string { return fmt.Sprintf("cannot %s: %v", e.operation, e.err) }

func (e *socketError) Unwrap() error { return e.err }

func (*socketError) Reason() string { return "socket" }

// isUnreachable returns whether err means that the network does not reach the peer.
func isUnreachable(err error) bool {
	return errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH) ||
		errors.Is(err, syscall.EHOSTDOWN) || errors.Is(err, syscall.ENETDOWN)
}
