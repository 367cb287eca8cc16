package secure

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"time"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
	// certificateLifetime is that of the stored certificate of a node. It is long, because an exporter falls back to this certificate if
	// its Renewer fails.
	certificateLifetime = 10 * year
	authorityLifetime   = 50 * year
	// A certificate is valid from clockSkewAllowance before its creation, so that a node whose clock is behind accepts it.
	clockSkewAllowance = 7 * day
)

// KeyPair returns the file with a new certificate of a node and its key.
func (s Secrets) KeyPair(n Node, now time.Time) (File, error) {
	pair, err := s.issue(n, now)
	if err != nil {
		return File{}, fmt.Errorf("make the certificate of %s: %w", n, err)
	}
	return File{KeyPairFile, "0600", pair}, nil
}

// issue returns a new certificate of a node, followed by its key.
//
// The certificate has the name and the address of the node only if the CA permits them. A client refuses the whole certificate if one of
// its names is outside the constraints of the CA, even if it asks only for ServerName. So a node that is newer than the CA needs no new CA.
func (s Secrets) issue(n Node, now time.Time) ([]byte, error) {
	ca, caKey, err := s.authority()
	if err != nil {
		return nil, err
	}

	template := &x509.Certificate{
		Subject:     pkix.Name{Organization: []string{"Quorate"}, CommonName: n.Name},
		NotBefore:   now.Add(-clockSkewAllowance),
		NotAfter:    now.Add(certificateLifetime),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	if permitsName(ca, n) {
		template.DNSNames = []string{n.Name}
	}
	template.DNSNames = append(template.DNSNames, ServerName)
	if permitsAddress(ca, n) {
		template.IPAddresses = []net.IP{n.ip()}
	}

	cert, key, err := sign(template, ca, caKey)
	return append(cert, key...), err
}

// sign makes a key and its certificate, as PEM. Without a CA, the key signs its own certificate.
func sign(template, ca *x509.Certificate, caKey crypto.PrivateKey) (cert, key []byte, err error) {
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if ca == nil {
		ca = template
		caKey = own
	}
	certDER, err := x509.CreateCertificate(rand.Reader, template, ca, own.Public(), caKey)
	if err != nil {
		return nil, nil, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(own)
	if err != nil {
		return nil, nil, err
	}
	cert = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	key = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	return cert, key, nil
}

// isValidFor reports whether the certificate in keyPair can stay on the node n. It must be from a trusted CA, be made for this node, have
// its address if the CA permits that, and have at least a third of its lifetime left.
func (s Secrets) isValidFor(keyPair []byte, n Node, now time.Time) bool {
	pair, err := tls.X509KeyPair(keyPair, keyPair)
	if err != nil {
		return false
	}
	client, err := ClientTLS([]byte(s.Trusted()))
	if err != nil {
		return false
	}
	later := x509.VerifyOptions{Roots: client.RootCAs, DNSName: ServerName, CurrentTime: now.Add(certificateLifetime / 3)}
	if _, err := pair.Leaf.Verify(later); err != nil {
		return false
	}
	if pair.Leaf.Subject.CommonName != n.Name {
		return false
	}

	ca, _, err := s.authority()
	if err != nil {
		return false
	}
	// A certificate of an old CA stays until that CA is dropped, because the user's Prometheus may not trust the new one yet.
	if pair.Leaf.CheckSignatureFrom(ca) != nil {
		return true
	}
	if n.Addr.IsValid() && !permitsAddress(ca, n) {
		return len(pair.Leaf.IPAddresses) == 0 // otherwise it has an earlier address of the node
	}
	return !n.Addr.IsValid() || pair.Leaf.VerifyHostname(n.Addr.WithZone("").String()) == nil
}

// ClientTLS returns the TLS settings of a client that accepts only exporters with a certificate from ca, which is PEM.
func ClientTLS(ca []byte) (*tls.Config, error) {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, errors.New(CAFile + " has no certificate: run `quorate setup`")
	}
	return &tls.Config{RootCAs: roots, ServerName: ServerName}, nil
}
