package secure

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"time"
)

// PeerName is the name in the certificate with which the pagers' Alertmanagers authenticate each other.
const PeerName = "quorate-alertmanager"

// PeerCertificates returns the CA certificate, and the certificate with its key, that all Alertmanagers of a cluster use among themselves.
// Both are PEM. login is Secrets.Login.
//
// The CA of the exporters cannot sign this certificate, because it is limited to TLS servers, and each Alertmanager is a client too. The
// keys are derived from login, and Ed25519 signs without a random number. So each run makes the same files, and nothing is stored. The
// certificate has no address and never expires: a new node, a new CA of the exporters or a wrong clock cannot separate the pagers.
func PeerCertificates(login string) (ca, keyPair []byte, err error) {
	caKey := derivePeerKey("CA", login)
	authority := peerTemplate(1, "Quorate CA of the pagers")
	authority.KeyUsage = x509.KeyUsageCertSign
	authority.IsCA = true
	authority.BasicConstraintsValid = true
	authority.SubjectKeyId = []byte{1} // the default depends on the version of Go
	caDER, err := x509.CreateCertificate(nil, authority, authority, caKey.Public(), caKey)
	if err != nil {
		return nil, nil, err
	}

	key := derivePeerKey("peer", login)
	peer := peerTemplate(2, PeerName)
	peer.KeyUsage = x509.KeyUsageDigitalSignature
	peer.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	peer.DNSNames = []string{PeerName}
	peerDER, err := x509.CreateCertificate(nil, peer, authority, key.Public(), caKey)
	if err != nil {
		return nil, nil, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, nil, err
	}

	ca = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: caDER})
	keyPair = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: peerDER})
	return ca, append(keyPair, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})...), nil
}

func derivePeerKey(purpose, login string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte("quorate alertmanager " + purpose + " key v1 " + login))
	return ed25519.NewKeyFromSeed(seed[:])
}

func peerTemplate(serial int64, name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: big.NewInt(serial),
		Subject:      pkix.Name{Organization: []string{"Quorate"}, CommonName: name},
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC), // no expiry, as in RFC 5280, 4.1.2.5
	}
}
