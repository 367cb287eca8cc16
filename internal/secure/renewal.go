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
	// renewals. The year and both overlaps must not exceed 825 days: macOS and iOS refuse a longer validity, also from a private CA
	// (Apple's article HT210176).
	overlap = 220 * day
	// A yearly certificate is not used within validityMargin of the beginning or the end of its validity. The exporter then presents the
	// stored certificate.
	validityMargin = 60 * day
)

// A Renewer chooses the certificate that an exporter presents. It is not safe for concurrent use.
//
// Safari refuses the stored certificate in KeyPairFile, because it is valid for too long. So the exporter signs a yearly certificate. That
// has the same key, names and CA, so a client that trusts one certificate trusts the other. The yearly certificate is only in memory and is
// made again at each start, so it cannot expire while a node is off. If the renewal fails, the exporter presents the stored certificate,
// and the monitoring continues.
type Renewer struct {
	stored []byte    // the content of KeyPairFile from which yearly was made
	start  time.Time // the beginning of the year that yearly is for
	yearly []byte    // certificate and key, as PEM
}

// KeyPair returns the certificate and key to present, as PEM. stored is the content of KeyPairFile. KeyPair calls secrets only if a
// renewal is due. If the renewal fails, it returns the error and still a key pair: the last yearly one if that is usable, or else stored.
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
	// The years are counted from the start of the stored certificate. Nothing is due if the yearly one is for the current year and file.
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

// signYear returns the key pair for the year that begins at start. The same input gives the same certificate, even after a restart. That
// matters because a browser remembers an accepted warning only for the exact certificate.
func (s Secrets) signYear(stored tls.Certificate, start time.Time) ([]byte, error) {
	ca, caKey, err := s.authority()
	if err != nil {
		return nil, err
	}

	leaf := stored.Leaf
	otherCA := leaf.CheckSignatureFrom(ca) != nil // signing with a new CA could lock out clients that do not trust it yet
	switch {
	case otherCA && s.OldCAs != "":
		return nil, errors.New("the replacement of the CA is not finished: run `quorate setup --drop-old-ca`, see docs/guides/tls.md")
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
	// Without a random source, the ECDSA signature is deterministic (RFC 6979), so the certificate is the same each time.
	cert, err := x509.CreateCertificate(nil, template, ca, leaf.PublicKey, caKey)
	if err != nil {
		return nil, err
	}

	key, err := x509.MarshalPKCS8PrivateKey(stored.PrivateKey)
	if err != nil {
		return nil, err
	}
	text := certificatesText(append([][]byte{cert}, stored.Certificate[1:]...)...)
	return append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), nil
}
