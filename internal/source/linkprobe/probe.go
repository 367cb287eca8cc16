package linkprobe

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// A transport is an open socket that sends probes to one peer.
type transport interface {
	// probe sends a packet and waits up to timeout for the reply.
	probe(ctx context.Context, timeout time.Duration) result
	close()
}

type result struct {
	outcome outcome
	rtt     time.Duration // set if the outcome is answered
	err     error         // why the outcome is unsent; nil if no probe was planned
}

// A codec makes requests and recognizes their replies.
type codec interface {
	request(seq uint64) []byte
	// reply returns whether b is the reply to request seq, and for how long the peer's process had the request.
	reply(seq uint64, b []byte) (hold time.Duration, ok bool)
}

// A pinger is the transport for both protocols. It sends one request at a time, in the format of its codec.
type pinger struct {
	*sock
	codec codec
	seq   uint64
	buf   [512]byte
}

// drainTime is the extra time after a timeout in which replies that are already in the socket's buffer are still read.
const drainTime = 5 * time.Millisecond

func (p *pinger) probe(ctx context.Context, timeout time.Duration) result {
	p.seq++
	b := p.codec.request(p.seq)
	if err := p.SetDeadline(time.Now().Add(timeout)); err != nil {
		return result{err: err}
	}
	stopInterrupt := context.AfterFunc(ctx, func() { _ = p.SetDeadline(time.Unix(1, 0)) }) // a deadline in the past ends a read
	defer stopInterrupt()

	sent := time.Now()
	_, err := p.Write(b)
	if errors.Is(err, syscall.ECONNREFUSED) || isUnreachable(err) {
		// The kernel reports the ICMP error for an earlier packet in the next write, and does not send the new packet. So write again.
		sent = time.Now()
		_, err = p.Write(b)
	}

	switch {
	case err == nil:
		return p.wait(ctx, sent, timeout)
	case isUnreachable(err):
		return result{outcome: missed}
	case errors.Is(err, syscall.ECONNREFUSED):
		return result{outcome: refused}
	}
	return result{err: newSocketError("send a probe", err)}
}

// wait reads from the socket until the reply to the last request arrives, or until the timeout.
func (p *pinger) wait(ctx context.Context, sent time.Time, timeout time.Duration) result {
	late := false // the timeout has passed, and only the socket's buffer is still read
	for {
		d, err := p.recv(p.buf[:])
		switch {
		case err == nil:
			if rtt, ok := p.match(d, sent); ok && rtt <= timeout {
				return result{outcome: answered, rtt: rtt}
			}
		case ctx.Err() != nil:
			return result{err: ctx.Err()}
		case errors.Is(err, os.ErrDeadlineExceeded) && late:
			return result{outcome: missed}
		case errors.Is(err, os.ErrDeadlineExceeded):
			// The reply may have arrived in time, while this process did not get the CPU. So read what is in the buffer before giving up.
			late = true
			_ = p.SetDeadline(time.Now().Add(drainTime))
		case errors.Is(err, syscall.ECONNREFUSED):
			return result{outcome: refused}
		case !isUnreachable(err): // "unreachable" can be about an earlier packet, so that error does not end the wait
			return result{err: newSocketError("receive a reply", err)}
		}
	}
}

// match returns the round-trip time if d is the reply to the last request.
func (p *pinger) match(d datagram, sent time.Time) (time.Duration, bool) {
	hold, ok := p.codec.reply(p.seq, d.data)
	if !ok {
		return 0, false
	}
	return roundTrip(sent, time.Now(), d.at, hold), true
}

// roundTrip returns the round-trip time without the time that the two processes waited for the CPU. read is when this process read the
// reply, received is the kernel's timestamp of the reply, and hold is how long the peer's process had the request.
//
// The argument received comes from the wall clock, which can jump. So it is used only if it lies between sent and read.
func roundTrip(sent, read, received time.Time, hold time.Duration) time.Duration {
	rtt := read.Sub(sent)
	if kernel := received.Sub(sent); !received.IsZero() && kernel > 0 && kernel < rtt {
		rtt = kernel
	}
	if hold > 0 && hold < rtt {
		rtt -= hold
	}
	return rtt
}

// newNonce returns a number that identifies the packets of one socket.
func newNonce() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return binary.NativeEndian.Uint64(b[:])
}

func openUDP(t target, port uint16, key Key) (transport, error) {
	s, err := openSock(udpSock, netip.AddrPortFrom(t.local, 0), netip.AddrPortFrom(t.remote, port))
	if err != nil {
		return nil, err
	}
	return &pinger{sock: s, codec: udpCodec{key: key, self: t.self, peer: t.id, link: uint8(t.link), nonce: newNonce()}}, nil
}

// udpCodec is the codec for the signed UDP probes that the peer's exporter answers.
type udpCodec struct {
	key        Key
	self, peer uint32
	link       uint8
	nonce      uint64
}

func (c udpCodec) request(seq uint64) []byte {
	return packet{kind: request, link: c.link, sender: c.self, receiver: c.peer, nonce: c.nonce, seq: seq}.seal(c.key)
}

func (c udpCodec) reply(seq uint64, b []byte) (time.Duration, bool) {
	got, ok := open(c.key, b)
	want := packet{
		kind: reply, link: c.link, sender: c.peer, receiver: c.self,
		nonce: c.nonce, seq: seq, hold: got.hold,
	}
	return got.hold, ok && got == want
}
