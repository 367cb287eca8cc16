package secure

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"slices"
	"strings"
	"time"
)

// newCA returns a CA that can sign only for ServerName and the names and addresses of the given nodes, and only for TLS servers. People
// import the CA into their browsers, and its key is on each node and in the backups. Without these limits, a stolen key could impersonate
// any site.
func newCA(cluster string, nodes []Node, now time.Time) (cert, key []byte, err error) {
	// With the time in the name, people can distinguish an old CA from the new one in their browser's list.
	name := "Quorate CA of " + cluster + " " + now.UTC().Format(time.DateTime)
	ca := &x509.Certificate{
		Subject:                     pkix.Name{Organization: []string{"Quorate"}, CommonName: name},
		NotBefore:                   now.Add(-clockSkewAllowance),
		NotAfter:                    now.Add(authorityLifetime),
		KeyUsage:                    x509.KeyUsageCertSign,
		ExtKeyUsage:                 []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		IsCA:                        true,
		BasicConstraintsValid:       true,
		MaxPathLenZero:              true,
		PermittedDNSDomainsCritical: true,
		PermittedDNSDomains:         []string{ServerName},
	}

	for _, n := range nodes {
		ca.PermittedDNSDomains = append(ca.PermittedDNSDomains, strings.ToLower(n.Name))
		if n.Addr.IsValid() {
			bits := 8 * len(n.ip())
			ca.PermittedIPRanges = append(ca.PermittedIPRanges, &net.IPNet{IP: n.ip(), Mask: net.CIDRMask(bits, bits)})
		}
	}

	// A permitted name also permits all its subdomains (RFC 5280, 4.2.1.10), so a node called "cloud" or "com" would permit a whole
	// top-level domain. Exclude the subdomains: a constraint with a leading dot matches only these.
	for _, name := range ca.PermittedDNSDomains {
		ca.ExcludedDNSDomains = append(ca.ExcludedDNSDomains, "."+name)
	}
	// If no node has an address, the list of permitted addresses is empty, and an empty list permits all addresses. So exclude them all.
	if len(ca.PermittedIPRanges) == 0 {
		ca.ExcludedIPRanges = []*net.IPNet{
			{IP: net.IPv4zero.To4(), Mask: net.CIDRMask(0, 8*net.IPv4len)},
			{IP: net.IPv6zero, Mask: net.CIDRMask(0, 8*net.IPv6len)},
		}
	}

	return sign(ca, nil, nil)
}

func (s Secrets) authority() (*x509.Certificate, crypto.PrivateKey, error) {
	pair, err := tls.X509KeyPair([]byte(s.CA), []byte(s.CAKey))
	return pair.Leaf, pair.PrivateKey, err
}

// SignsAnyName reports whether the CA has no name constraints. Earlier releases made such CAs.
func (s Secrets) SignsAnyName() bool {
	ca, _, err := s.authority()
	return err == nil && isUnlimited(ca)
}

// Covers reports whether the CA can sign the name and the address of a node. Only browsers need that: programs verify ServerName.
func (s Secrets) Covers(n Node) bool {
	ca, _, err := s.authority()
	return err == nil && permitsName(ca, n) && (!n.Addr.IsValid() || permitsAddress(ca, n))
}

func permitsName(ca *x509.Certificate, n Node) bool {
	return isUnlimited(ca) || slices.Contains(ca.PermittedDNSDomains, strings.ToLower(n.Name))
}

// permitsAddress is false for a node whose address is unknown.
func permitsAddress(ca *x509.Certificate, n Node) bool {
	if !n.Addr.IsValid() {
		return false
	}
	return isUnlimited(ca) || slices.ContainsFunc(ca.PermittedIPRanges, func(r *net.IPNet) bool { return r.Contains(n.ip()) })
}

func isUnlimited(ca *x509.Certificate) bool { return len(ca.PermittedDNSDomains) == 0 }

// Trusted returns the certificates that clients must trust, as PEM. The current CA is first, because a browser may import only the first
// certificate of a file.
func (s Secrets) Trusted() string { return s.CA + s.OldCAs }

// WithNewCA returns the secrets with a new CA for some nodes. The previous CA stays trusted, but its key is discarded.
func (s Secrets) WithNewCA(cluster string, nodes []Node, now time.Time) (Secrets, error) {
	cert, key, err := newCA(cluster, nodes, now)
	if err != nil {
		return Secrets{}, err
	}
	s.OldCAs = s.Trusted()
	s.CA = string(cert)
	s.CAKey = string(key)
	return s, nil
}
