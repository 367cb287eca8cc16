package linkprobe

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/wait"
)

// A responder answers the probes to one ring address of this node.
type responder struct {
	self     uint32
	link     int
	local    netip.AddrPort
	key      Key
	problems *problems
	clients  map[netip.Addr]*client
}

// A client is a peer that gets replies.
type client struct {
	id      uint32
	name    string
	senders senders
	warned  bool // a warning about invalid packets from this peer has been logged
}

func newResponder(self uint32, link int, local netip.AddrPort, targets []target, key Key, problems *problems) *responder {
	r := &responder{self: self, link: link, local: local, key: key, problems: problems, clients: map[netip.Addr]*client{}}
	for _, t := range targets {
		if t.link == link {
			r.clients[t.remote] = &client{id: t.id, name: t.name, senders: senders{}}
		}
	}
	return r
}

func (r *responder) String() string { return fmt.Sprintf("responder of link %d", r.link) }

// run answers until ctx ends. After an error, for example because the address is missing, it tries again.
func (r *responder) run(ctx context.Context, retry time.Duration) {
	defer r.problems.removeAll(r.String())
	for ctx.Err() == nil {
		if err := r.serve(ctx); err != nil {
			r.report(err)
			_ = wait.Sleep(ctx, retry)
		}
	}
}

func (r *responder) report(err error) {
	r.problems.set("answer UDP probes on "+r.local.String(), r.String(), err)
}

// serve opens the socket and answers until there is an error or ctx ends.
func (r *responder) serve(ctx context.Context) error {
	s, err := openSock(udpSock, r.local, netip.AddrPort{})
	if err != nil {
		return err
	}
	defer s.close()
	// Close the socket when ctx ends, which ends the blocked read below.
	defer context.AfterFunc(ctx, s.close)()
	r.report(nil)

	var buf [packetSize + 1]byte // one byte more than a packet, so that a longer datagram is not cut to a valid size
	for {
		d, err := s.recv(buf[:])
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, syscall.ECONNREFUSED) || isUnreachable(err):
			continue // this ICMP error is about an earlier reply, and the socket still works
		case err != nil:
			return newSocketError("receive probes on "+r.local.String(), err)
		}

		if b := r.reply(d); b != nil {
			_, _ = s.Conn.(*net.UDPConn).WriteToUDPAddrPort(b, d.from) // after an error, the peer counts the probe as lost
		}
	}
}

// reply returns the reply to a probe. It returns nil if the probe is not from a known peer, is not valid, was already answered, or
// exceeds the rate limit.
func (r *responder) reply(d datagram) []byte {
	from := r.clients[d.from.Addr().Unmap()]
	if from == nil {
		return nil
	}

	p, ok := open(r.key, d.data)
	if !ok {
		if !from.warned {
			from.warned = true
			r.problems.log.Warn("invalid link probe received: compare /etc/corosync/authkey on both nodes; another machine may use the peer's address",
				"peer", from.name, "link", r.link)
		}
		return nil
	}

	if p.kind != request || p.sender != from.id || p.receiver != r.self || int(p.link) != r.link {
		return nil
	}
	if !from.senders.allow(p, time.Now()) {
		return nil
	}

	p.kind = reply
	p.sender, p.receiver = p.receiver, p.sender
	p.hold = 0
	if !d.at.IsZero() {
		p.hold = max(0, time.Since(d.at))
	}
	return p.seal(r.key)
}
