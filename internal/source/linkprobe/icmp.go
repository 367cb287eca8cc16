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

// openICMP returns the transport to the peer's kernel.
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

// icmpCodec is the codec of ICMP echo. It recognizes replies by a nonce in their data: raw sockets get the replies to all
// processes, and the kernel chooses the identifiers of ping sockets.
type icmpCodec struct {
	nonce          uint64
	protocol       int // for parsing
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
	return 0, ok && bytes.HasPrefix(e.Data, c.data(seq)) // a full-size reply is longer
}

// data has the size of a UDP probe, so that the packets of both protocols have about the same size.
func (c icmpCodec) data(seq uint64) []byte {
	b := make([]byte, packetSize)
	binary.BigEndian.PutUint64(b, c.nonce)
	binary.BigEndian.PutUint64(b[8:], seq)
	return b
}
