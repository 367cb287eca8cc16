package linkprobe

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

var errNoICMP = errors.New("no permission to send ICMP echo requests: give the service CAP_NET_RAW, or add its group to the sysctl net.ipv4.ping_group_range")

// openICMP opens a transport that sends ICMP echo requests, which the peer's kernel answers.
func openICMP(t target, rawICMP func(is4 bool) (*os.File, error)) (transport, error) {
	s, err := openICMPSock(t, rawICMP)
	if err != nil {
		return nil, err
	}
	return &pinger{sock: s, codec: newICMPCodec(t.local.Is4())}, nil
}

// openICMPSock opens a raw socket or, if that is not allowed, a ping socket.
func openICMPSock(t target, rawICMP func(is4 bool) (*os.File, error)) (*sock, error) {
	local, remote := netip.AddrPortFrom(t.local, 0), netip.AddrPortFrom(t.remote, 0)
	var s *sock
	file, err := rawICMP(t.local.Is4())
	if err == nil {
		s, err = useSock(file, rawSock, local, remote)
	} else {
		s, err = openSock(pingSock, local, remote)
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, errNoICMP
	}
	return s, err
}

// icmpCodec is the codec for ICMP echo. It recognizes its replies by a nonce in their data. The identifier in the ICMP header is not
// enough: a raw socket receives the replies for all processes, and on a ping socket the kernel overwrites the identifier.
type icmpCodec struct {
	nonce          uint64
	protocol       int // the IP protocol number, which icmp.ParseMessage needs
	echo, response icmp.Type
}

func newICMPCodec(is4 bool) icmpCodec {
	const protocolICMP, protocolICMPv6 = 1, 58
	if is4 {
		return icmpCodec{nonce: newNonce(), protocol: protocolICMP, echo: ipv4.ICMPTypeEcho, response: ipv4.ICMPTypeEchoReply}
	}
	return icmpCodec{nonce: newNonce(), protocol: protocolICMPv6, echo: ipv6.ICMPTypeEchoRequest, response: ipv6.ICMPTypeEchoReply}
}

func (c icmpCodec) request(seq uint64) []byte {
	m := icmp.Message{Type: c.echo, Body: &icmp.Echo{ID: int(uint16(c.nonce)), Seq: int(uint16(seq)), Data: c.data(seq)}}
	b, _ := m.Marshal(nil) // never fails for an echo; the kernel sets the checksum of ICMPv6
	return b
}

func (c icmpCodec) reply(seq uint64, b []byte) (time.Duration, bool) {
	m, err := icmp.ParseMessage(c.protocol, b)
	if err != nil || m.Type != c.response {
		return 0, false
	}
	e, ok := m.Body.(*icmp.Echo)
	return 0, ok && bytes.HasPrefix(e.Data, c.data(seq)) // only the prefix, because a full-size probe has padding after it
}

// data returns the payload of an echo request. It is as long as a UDP probe, so that both protocols send packets of about the same size.
func (c icmpCodec) data(seq uint64) []byte {
	b := make([]byte, packetSize)
	binary.BigEndian.PutUint64(b, c.nonce)
	binary.BigEndian.PutUint64(b[8:], seq)
	return b
}
