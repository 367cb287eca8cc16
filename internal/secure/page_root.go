package secure

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"slices"
	"time"
)

// A Root lets one imported certificate serve pages that have different CAs, while each of these CAs stays trusted where it was imported.
// It is PEM: a root certificate, the certificates in which that root has signed each CA, and then the same for each earlier root. The key
// of a root is discarded, so it vouches for nothing else. The zero value has no root.
type Root []byte

// Joining returns a Root for the CAs of some pages. It is r if they have the same CA, or if r has signed them all.
func (r Root) Joining(pages []Page, now time.Time) (Root, error) {
	var cas []*x509.Certificate
	for _, p := range pages {
		ca, err := p.authority()
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(cas, ca.Equal) {
			cas = append(cas, ca)
		}
	}
	if len(cas) < 2 || !slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return r.newestFor(ca) == nil }) {
		return r, nil
	}

	cert, key, err := sign(&x509.Certificate{
		Subject:               pkix.Name{Organization: []string{"Quorate"}, CommonName: "Quorate CA of all clusters " + now.UTC().Format(time.DateTime)},
		NotBefore:             now.Add(-clockSkewAllowance),
		NotAfter:              now.Add(authorityLifetime),
		KeyUsage:              x509.KeyUsageCertSign,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLen:            1,
	}, nil, nil)
	if err != nil {
		return nil, err
	}
	root, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, err
	}

	for _, ca := range cas {
		template := *ca // with its limits of names and addresses
		template.SerialNumber = nil
		signed, err := x509.CreateCertificate(rand.Reader, &template, root.Leaf, ca.PublicKey, root.PrivateKey)
		if err != nil {
			return nil, err
		}
		cert = append(cert, certificatesText(signed)...)
	}
	return append(cert, r...), nil
}

// newestFor returns the newest root if it has signed a CA, or else nil.
func (r Root) newestFor(ca *x509.Certificate) *x509.Certificate {
	all := r.certificates()
	for _, signed := range r.signaturesOf(ca) {
		if signed.CheckSignatureFrom(all[0]) == nil {
			return all[0]
		}
	}
	return nil
}

// signaturesOf returns the certificates in which the roots have signed a CA.
func (r Root) signaturesOf(ca *x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(r.certificates(), func(c *x509.Certificate) bool {
		return !bytes.Equal(c.RawSubjectPublicKeyInfo, ca.RawSubjectPublicKeyInfo)
	})
}

func (r Root) certificates() (all []*x509.Certificate) {
	for block, rest := pem.Decode(r); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, cert)
		}
	}
	return all
}

// Under returns the page with the chain to a root in its KeyPair. Its CA begins with that root, because a browser may import only the first
// certificate of a file. A root that has not signed the CA of the page changes nothing.
func (p Page) Under(r Root) (Page, error) {
	ca, err := p.authority()
	if err != nil {
		return Page{}, err
	}
	p.CA = certificatesText(ca.Raw)
	if root := r.newestFor(ca); root != nil {
		p.CA = certificatesText(root.Raw, ca.Raw)
	}

	pair, err := tls.X509KeyPair(p.KeyPair, p.KeyPair)
	if err != nil {
		return Page{}, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return Page{}, err
	}
	p.KeyPair = certificatesText(pair.Leaf.Raw)
	for _, signed := range r.signaturesOf(ca) {
		p.KeyPair = append(p.KeyPair, certificatesText(signed.Raw)...)
	}
	p.KeyPair = append(p.KeyPair, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	return p, nil
}

// Covers reports whether the page has a CA that can sign the name and the address of a machine.
func (p Page) Covers(n Node) bool {
	secrets, err := ParseSecrets(string(p.Secrets))
	return err == nil && secrets.Covers(n)
}

// WithCAOf returns the page with the CA of another one. Its login for programs is a new one.
func (p Page) WithCAOf(other Page) (Page, error) {
	secrets, err := ParseSecrets(string(other.Secrets))
	secrets.Login = NewPassword() + NewPassword()
	p.Secrets = secrets.Text()
	return p, err
}

func (p Page) authority() (*x509.Certificate, error) {
	secrets, err := ParseSecrets(string(p.Secrets))
	if err != nil {
		return nil, err
	}
	ca, _, err := secrets.authority()
	return ca, err
}

// certificatesText converts certificates from DER to PEM.
func certificatesText(all ...[]byte) (text []byte) {
	for _, der := range all {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return text
}
