package pve

import (
	"bytes"
	"crypto/x509"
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

// remember stores a check. It ends early if a certificate of the chain expires.
func (l *lastCheck) remember(host string, leaf [32]byte, cas []byte, chain []*x509.Certificate, now time.Time) {
	c := &checkedChain{host: host, leaf: leaf, cas: cas, from: now, until: now.Add(checkedLifetime)}
	for _, cert := range chain {
		if cert.NotAfter.Before(c.until) {
			c.until = cert.NotAfter
		}
	}
	l.last.Store(c)
}
