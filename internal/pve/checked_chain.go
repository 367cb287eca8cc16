package pve

import (
	"bytes"
	"crypto/x509"
	"slices"
	"sync/atomic"
	"time"
)

// checkedLifetime is how long the check of a certificate counts. It is not repeated in each handshake, because its signature takes half
// of a handshake's time, and pveproxy closes most connections after one request.
const checkedLifetime = time.Hour

// A checkedChain is a successful check of a server's certificate.
type checkedChain struct {
	host        string
	leaf        [32]byte // its fingerprint
	cas         []byte   // the PEM text that was trusted
	from, until time.Time
	caEnd       time.Time // of the CA among cas that has issued it; zero for a CA of the system
}

// lastCheck remembers the last checkedChain. It is safe for concurrent use.
type lastCheck struct{ last atomic.Pointer[checkedChain] }

// covers reports whether the last check was of this certificate for this host, with these CAs, and still counts.
func (l *lastCheck) covers(host string, leaf [32]byte, cas []byte, now time.Time) bool {
	c := l.last.Load()
	if c == nil || now.Before(c.from) || !now.Before(c.until) {
		return false
	}
	return c.host == host && c.leaf == leaf && bytes.Equal(c.cas, cas)
}

// remember stores a check. It ends early if a certificate of the chain expires. The CA is the last one of the chain.
func (l *lastCheck) remember(host string, leaf [32]byte, cas []byte, chain []*x509.Certificate, now time.Time) {
	c := &checkedChain{host: host, leaf: leaf, cas: cas, from: now, until: now.Add(checkedLifetime)}
	for _, cert := range chain {
		if cert.NotAfter.Before(c.until) {
			c.until = cert.NotAfter
		}
	}
	if len(cas) > 0 {
		c.caEnd = chain[len(chain)-1].NotAfter
	}
	l.last.Store(c)
}

// longestChain returns the chain whose CA ends last. A file can have both the old and the renewed certificate of a CA.
func longestChain(chains [][]*x509.Certificate) []*x509.Certificate {
	return slices.MaxFunc(chains, func(a, b []*x509.Certificate) int { return a[len(a)-1].NotAfter.Compare(b[len(b)-1].NotAfter) })
}

// TrustedCAEnd returns when the CA expires by which the client has last accepted a server. The time is zero before that, for a pinned
// certificate, and for a CA of the system, which is updated with the system.
func (c *Client) TrustedCAEnd() time.Time {
	if last := c.transport.checked.last.Load(); last != nil {
		return last.caEnd
	}
	return time.Time{}
}
