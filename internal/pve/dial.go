package pve

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	// dialTimeout limits a connection attempt and its TLS handshake. net/http continues an attempt after its request has ended, so the
	// timeout of the request is not enough.
	dialTimeout = 5 * time.Second
	// idleTimeout is shorter than the keep-alive timeout of pveproxy, so that no write is sent on a connection that pveproxy is closing.
	idleTimeout = 4 * time.Second
	// connsPerEndpoint is enough for one scrape, and not too many for the three workers of pvedaemon.
	connsPerEndpoint = 4
)

// newHTTP returns an HTTP/1.1 transport that checks certificates as c says. Connection attempts end with base.
func newHTTP(base context.Context, c Config, checked *lastCheck) *http.Transport {
	dial := c.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}

	return &http.Transport{
		DialContext: dial,
		DialTLSContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, dialTimeout)
			defer cancel()
			// Also cancel the attempt when base ends. The deferred call removes that link again.
			defer context.AfterFunc(base, cancel)()

			host, _, err := net.SplitHostPort(addr)
			if err != nil {
				return nil, err
			}
			verify, err := c.TLS.verifier(ctx, host, checked)
			if err != nil {
				return nil, &handshakeError{err}
			}

			plain, err := dial(ctx, network, addr)
			if err != nil {
				return nil, &handshakeError{err}
			}
			conn := tls.Client(plain, &tls.Config{
				ServerName:         host,
				MinVersion:         tls.VersionTLS12,
				InsecureSkipVerify: true, // VerifyConnection checks the certificate instead, in each handshake
				VerifyConnection:   verify,
			})
			if err := conn.HandshakeContext(ctx); err != nil {
				_ = plain.Close()
				return nil, &handshakeError{err}
			}
			return conn, nil
		},
		MaxConnsPerHost:        connsPerEndpoint,
		MaxIdleConnsPerHost:    connsPerEndpoint,
		IdleConnTimeout:        idleTimeout,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true, // compressing would cost pveproxy more than it saves on the network
	}
}

// A handshakeError means that no TLS connection was established, so the request was not sent.
type handshakeError struct{ error }

func (e *handshakeError) Unwrap() error { return e.error }

// verifier returns the function that checks the certificate of host in a handshake. The function is nil if any certificate is accepted.
func (c TLSConfig) verifier(ctx context.Context, host string, checked *lastCheck) (func(tls.ConnectionState) error, error) {
	if c.Verify != nil || c.Insecure {
		return c.Verify, nil
	}

	var trusted Trusted
	if c.ReadTrusted != nil {
		var err error
		if trusted, err = c.ReadTrusted(ctx); err != nil {
			return nil, fmt.Errorf("read CAs: %w", err)
		}
	}

	var cas *x509.CertPool // nil: the CAs of the system
	if len(trusted.CAs) > 0 {
		cas = x509.NewCertPool()
		if !cas.AppendCertsFromPEM(trusted.CAs) {
			return nil, errors.New("the file of the CA has no PEM certificate")
		}
	}

	return func(s tls.ConnectionState) error {
		leaf := s.PeerCertificates[0]
		fingerprint := sha256.Sum256(leaf.Raw)
		if hasCertificate(trusted.Servers, leaf) || slices.Contains(c.Fingerprints, fingerprint) {
			return nil
		}

		now := time.Now()
		if checked.covers(host, fingerprint, trusted.CAs, now) {
			return nil
		}

		o := x509.VerifyOptions{Roots: cas, Intermediates: x509.NewCertPool(), DNSName: host}
		for _, c := range s.PeerCertificates[1:] {
			o.Intermediates.AddCert(c)
		}
		chains, err := leaf.Verify(o)
		if err != nil {
			return &UntrustedError{Fingerprint: FormatFingerprint(fingerprint), Chain: s.PeerCertificates, Err: err}
		}

		checked.remember(host, fingerprint, trusted.CAs, longestChain(chains), now)
		return nil
	}, nil
}

// An UntrustedError means that the certificate of a server is neither pinned nor valid.
type UntrustedError struct {
	Fingerprint string              // of the certificate that the server has shown
	Chain       []*x509.Certificate // as the server has sent it, with its own certificate first
	Err         error
}

func (e *UntrustedError) Error() string {
	return e.Err.Error() + "; its fingerprint is " + e.Fingerprint
}

func (e *UntrustedError) Unwrap() error { return e.Err }

// hasCertificate reports whether a PEM text contains cert. It runs in each handshake, so it compares bytes and parses no certificate.
func hasCertificate(text []byte, cert *x509.Certificate) bool {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if bytes.Equal(block.Bytes, cert.Raw) {
			return true
		}
	}
	return false
}

// ParseCertificates returns the certificates in a PEM text. It skips those that crypto/x509 cannot parse.
func ParseCertificates(text []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, cert)
		}
	}
	return all
}

// CheckPin returns an error unless the certificate of a server has the fingerprint want.
func CheckPin(s tls.ConnectionState, want [32]byte) error {
	if got := sha256.Sum256(s.PeerCertificates[0].Raw); got != want {
		return fmt.Errorf("the certificate's fingerprint is %s, pinned is %s", FormatFingerprint(got), FormatFingerprint(want))
	}
	return nil
}

// FormatFingerprint writes a fingerprint as Proxmox VE does: AA:BB:…
func FormatFingerprint(fp [32]byte) string {
	return strings.ReplaceAll(fmt.Sprintf("% X", fp), " ", ":")
}
