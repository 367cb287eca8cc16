package secure

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"time"
)

const (
	// overlap is the time for which a yearly certificate is valid before and after its year. It allows for wrong clocks and for failed
	// renewals. macOS and iOS refuse a certificate for more than 825 days, also from a private CA (Apple's article HT210176).
	overlap = 220 * day
	// lastDays is the time before its end at which a yearly certificate that cannot be renewed is given up.
	validityMargin = 60 * day
)

// A Renewer chooses the certificate that an exporter shows. It is not safe for concurrent use.
//
// The certificate in KeyPairFile is valid for too long for Safari. So the exporter signs a yearly one with the same key, names and CA:
// a client that trusts one trusts the other. It is only in memory, so it cannot expire while a node is off. Without it, the exporter
// shows the stored one, so the monitoring does not depend on the renewal.
type Renewer struct {
	stored []byte    // the content of KeyPairFile from which yearly was made
	start  time.Time // of the year
	yearly []byte    // certificate and key, as PEM
}

// KeyPair returns a certificate with its key, as PEM, for the content of KeyPairFile. It calls secrets only if a renewal is due.
// If that fails, it returns the best key pair that it has, beside the error.
func (r *Renewer) KeyPair(stored []byte, now time.Time, secrets func() (Secrets, error)) ([]byte, error) {
	err := r.renew(stored, now, secrets)

	notBefore := r.start.Add(-overlap)
	notAfter := r.start.Add(year + overlap)
	isWellWithinValidity := now.After(notBefore.Add(validityMargin)) && now.Before(notAfter.Add(-validityMargin))
	if isWellWithinValidity && bytes.Equal(stored, r.stored) {
		return r.yearly, err
	}
	return stored, err
}

func (r *Renewer) renew(stored []byte, now time.Time, secrets func() (Secrets, error)) error {
	pair, err := tls.X509KeyPair(stored, stored)
	if err != nil {
		return errors.New(KeyPairFile + " has no valid certificate and key: run `quorate setup`")
	}

	age := now.Sub(pair.Leaf.NotBefore)
	if age < 0 {
		return errors.New("the certificate in " + KeyPairFile + " is not valid yet: check the clock of this node")
	}
	start := pair.Leaf.NotBefore.Add(age.Truncate(year))
	if start.Equal(r.start) && bytes.Equal(stored, r.stored) {
		return nil
	}

	s, err := secrets()
	if err != nil {
		return fmt.Errorf("read the key of the CA: %w", err)
	}
	yearly, err := s.signYear(pair, start)
	if err != nil {
		return err
	}
	*r = Renewer{stored: stored, start: start, yearly: yearly}
	return nil
}

// signYear returns the key pair for the year from start on. The result is the same after a restart, because a browser remembers an
// accepted warning for one certificate.
func (s Secrets) signYear(stored tls.Certificate, start time.Time) ([]byte, error) {
	ca, caKey, err := s.authority()
	if err != nil {
		return nil, err
	}

	leaf := stored.Leaf
	otherCA := leaf.CheckSignatureFrom(ca) != nil // clients may not trust the present one yet
	switch {
	case otherCA && s.OldCAs != "":
		return nil, errors.New("the replacement of the CA is not finished: run `quorate setup --drop-old-ca`, see docs/02-install.md")
	case otherCA:
		return nil, errors.New(KeyPairFile + " is not from the CA in " + SecretsFile + ": run `quorate setup`")
	case start.Add(year + overlap).After(ca.NotAfter):
		return nil, fmt.Errorf("the CA expires on %s: check the clock of this node, or run `quorate setup --rotate-ca`", ca.NotAfter.Format(time.DateOnly))
	}

	serial := sha256.Sum256(binary.AppendVarint(leaf.SerialNumber.Bytes(), start.Unix()))
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial[:16]),
		RawSubject:   leaf.RawSubject,
		NotBefore:    start.Add(-overlap),
		NotAfter:     start.Add(year + overlap),
		KeyUsage:     leaf.KeyUsage,
		ExtKeyUsage:  leaf.ExtKeyUsage,
		DNSNames:     leaf.DNSNames,
		IPAddresses:  leaf.IPAddresses,
	}
	// Without a random source, ECDSA signs as RFC 6979 describes.
	cert, err := x509.CreateCertificate(nil, template, ca, leaf.PublicKey, caKey)
	if err != nil {
		return nil, err
	}

	key, err := x509.MarshalPKCS8PrivateKey(stored.PrivateKey)
	if err != nil {
		return nil, err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})
	return append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), nil
}
