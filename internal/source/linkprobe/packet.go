package linkprobe

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"
)

// A Key authenticates probe packets. It prints as ***.
type Key []byte

// DeriveKey returns the key for probes. It is derived from corosync's authkey, so that packets reveal nothing about the
// authkey. Without an authkey it returns nil: then only ICMP is used.
func DeriveKey(authkey []byte) Key {
	if len(authkey) == 0 {
		return nil
	}
	mac := hmac.New(sha256.New, authkey)
	mac.Write([]byte("quorate linkprobe echo v1"))
	return mac.Sum(nil)
}

// Format hides the key from every verb of package fmt.
func (Key) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte("***")) }

// MarshalText hides the key from encoders such as those of JSON and slog.
func (Key) MarshalText() ([]byte, error) { return []byte("***"), nil }

// The format of a packet, by byte offset. Numbers are big-endian. A reply is as long as its request, so the responder cannot be used to
// amplify traffic.
//
//	0 magic "QLP"   8 sender node id    16 nonce of the requester   32 hold, ns (0 in a request)
//	3 version 1    12 receiver node id  24 sequence                 40 HMAC-SHA256, first 24 bytes
//	4 kind, 5 link, 6 zero
const (
	packetSize = 64
	macOffset  = 40
	macSize    = packetSize - macOffset
)

var magic = [4]byte{'Q', 'L', 'P', 1}

type packetKind uint8

// The kinds of packets. The kind is authenticated too, so a request cannot be changed into a reply.
const (
	request packetKind = 1
	reply   packetKind = 2
)

type packet struct {
	kind     packetKind
	link     uint8
	sender   uint32
	receiver uint32
	nonce    uint64 // identifies the socket that sent the request
	seq      uint64
	hold     time.Duration // in a reply: for how long the peer's process had the request
}

// seal encodes the packet and signs it with key.
func (p packet) seal(key Key) []byte {
	b := make([]byte, packetSize)
	copy(b, magic[:])
	b[4], b[5] = byte(p.kind), p.link
	binary.BigEndian.PutUint32(b[8:], p.sender)
	binary.BigEndian.PutUint32(b[12:], p.receiver)
	binary.BigEndian.PutUint64(b[16:], p.nonce)
	binary.BigEndian.PutUint64(b[24:], p.seq)
	binary.BigEndian.PutUint64(b[32:], uint64(p.hold))
	copy(b[macOffset:], authenticate(key, b[:macOffset]))
	return b
}

// open checks the signature of b and decodes it. It returns false if b is no valid packet, or was signed with another key.
func open(key Key, b []byte) (packet, bool) {
	if len(key) == 0 || len(b) != packetSize || [4]byte(b) != magic {
		return packet{}, false
	}
	if !hmac.Equal(b[macOffset:], authenticate(key, b[:macOffset])) {
		return packet{}, false
	}
	p := packet{
		kind: packetKind(b[4]), link: b[5],
		sender:   binary.BigEndian.Uint32(b[8:]),
		receiver: binary.BigEndian.Uint32(b[12:]),
		nonce:    binary.BigEndian.Uint64(b[16:]),
		seq:      binary.BigEndian.Uint64(b[24:]),
		hold:     time.Duration(binary.BigEndian.Uint64(b[32:])),
	}
	known := p.kind == request || p.kind == reply
	return p, known && b[6] == 0 && b[7] == 0 && p.hold >= 0
}

func authenticate(key Key, b []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(b)
	return mac.Sum(nil)[:macSize]
}
