package nodes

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
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/atomicfile"
)

// Certificates are the trusted certificates of the nodes of a cluster: their CAs, their own certificates, and custom certificates that the
// administrator has installed.
//
// A node that joins gets a new certificate from the CA of the cluster. The cluster uses the CA of its first node, so the new certificate is
// trusted as soon as the certificates of that node are known.
type Certificates struct {
	mu   sync.Mutex
	path string
	all  []*x509.Certificate
}

// OpenCertificates reads the file at path, if it exists. With "", certificates are only kept in memory.
func OpenCertificates(path string) (*Certificates, error) {
	c := &Certificates{path: path}
	if path == "" {
		return c, nil
	}
	b, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("read known certificates: %w", err)
	}
	c.all = pve.ParseCertificates(b)
	return c, nil
}

// add trusts the certificates, and rewrites the file if one of them is new.
func (c *Certificates) add(certs ...*x509.Certificate) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := len(c.all)
	for _, cert := range certs {
		if !slices.ContainsFunc(c.all, cert.Equal) {
			c.all = append(c.all, cert)
		}
	}
	if len(c.all) == before || c.path == "" {
		return nil
	}

	var b bytes.Buffer
	for _, cert := range c.all {
		b.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}))
	}
	if err := os.MkdirAll(filepath.Dir(c.path), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(c.path, b.Bytes(), 0o600)
}

// verify accepts the certificate of a node in two cases: it is in the list itself, or a CA in the list has issued it for the node's name.
// The address is not checked, because Proxmox VE puts only one address of a node into the certificate.
func (c *Certificates) verify(node string, s tls.ConnectionState) error {
	leaf := s.PeerCertificates[0]
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.ContainsFunc(c.all, leaf.Equal) {
		return nil
	}
	for _, ca := range c.all {
		// Check only the signature and the name. x509's Verify would also check the dates, but a new machine may have a wrong clock.
		if leaf.CheckSignatureFrom(ca) == nil {
			return leaf.VerifyHostname(node)
		}
	}
	return x509.UnknownAuthorityError{Cert: leaf}
}

// CertificateShown returns the certificate that the server at addr presents. It does not verify the certificate.
func CertificateShown(ctx context.Context, addr string) (*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}}
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// The certificate files of a node: its CA, the certificate that Proxmox VE has issued for it, and an optional custom certificate. If the
// custom one exists, the API presents it.
const (
	caFile     = "/etc/pve/pve-root-ca.pem"
	ownFile    = "/etc/pve/local/pve-ssl.pem"
	customFile = "/etc/pve/local/pveproxy-ssl.pem"
)

// learnCertificates reads the certificates of the node over SSH, and trusts them. reads is the value of a.learnCount from before the
// caller's failed request. If a.learnCount has changed since, a concurrent request has just read the certificates, and there is nothing to
// do.
func (a *nodeAPI) learnCertificates(ctx context.Context, reads int64) error {
	a.learning.Lock()
	defer a.learning.Unlock()
	if a.learnCount.Load() != reads {
		return nil
	}
	shell := a.fleet.Shell(a.host.Name)
	certs, err := readCertificates(ctx, shell)
	if err != nil {
		if certs, err = a.confirmCertificate(ctx, err); err != nil {
			return err
		}
	}
	a.learnCount.Add(1)

	// The certificates are trusted also if they cannot be saved. That is a fault of this machine, and must not look like one of the node.
	if err := a.fleet.cfg.Certificates.add(certs...); err != nil && a.fleet.cfg.Log != nil {
		a.fleet.cfg.Log.Warn("cannot save the certificates on this machine; the next command reads them again", "node", a.host.Name, "err", err)
	}
	return nil
}

// readCertificates returns the CA of a node, and the certificates that its API can present. The CA alone is not always enough: a failed
// join can replace it, while the node keeps a certificate from its old CA.
func readCertificates(ctx context.Context, shell Shell) ([]*x509.Certificate, error) {
	ca, err := Read(ctx, shell, caFile)
	if err != nil {
		return nil, err
	}
	all := pve.ParseCertificates([]byte(ca))
	for _, file := range []string{ownFile, customFile} {
		text, err := Read(ctx, shell, file)
		if errors.Is(err, ErrNotMounted) { // ignore other errors, because the CA is usually enough
			return nil, err
		}
		if chain := pve.ParseCertificates([]byte(text)); len(chain) > 0 {
			all = append(all, chain[0]) // the rest of the chain are the certificates of its issuers
		}
	}
	return all, nil
}

// HasCertificateOfOldCA reports whether the certificate of a member is from an earlier CA of Proxmox VE, and not from the current CA of the
// cluster. shell can belong to any member.
//
// The result is false if the certificate is missing. It is also false if the administrator has installed a custom certificate or a custom
// CA: the caller must not renew the certificate then, because the cluster may lack the key to issue a new one.
func HasCertificateOfOldCA(ctx context.Context, shell Shell, member string) (bool, error) {
	const ofProxmox = "PVE Cluster Manager CA"
	own, err := readCertificateFile(ctx, shell, "/etc/pve/nodes/"+member+"/pve-ssl.pem")
	if err != nil || len(own) == 0 || !slices.Contains(own[0].Issuer.Organization, ofProxmox) {
		return false, err
	}
	ca, err := readCertificateFile(ctx, shell, caFile)
	if err != nil || len(ca) != 1 || !slices.Contains(ca[0].Subject.Organization, ofProxmox) {
		return false, err
	}
	return own[0].Issuer.String() != ca[0].Subject.String(), nil // each CA has a UUID in its name (PVE::Cluster::Setup)
}

// readCertificateFile returns the certificates in a PEM file on a node. A file that does not exist has none, and is not an error.
func readCertificateFile(ctx context.Context, shell Shell, file string) ([]*x509.Certificate, error) {
	text, err := Read(ctx, shell, file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return pve.ParseCertificates([]byte(text)), nil
}

// confirmCertificate is the fallback if the certificates cannot be read over SSH. sshErr is the error of that read. It asks the user
// whether the certificate that the API presents is correct.
//
// It returns sshErr without asking if this is not the first contact with the node, or if the SSH host key is unknown or wrong.
func (a *nodeAPI) confirmCertificate(ctx context.Context, sshErr error) ([]*x509.Certificate, error) {
	if errors.Is(sshErr, ErrNotMounted) { // SSH works, so the certificates can be read when pmxcfs is back
		return nil, sshErr
	}
	hostIsUntrusted := isError[*UnknownHostsError](sshErr) || isError[*HostKeyError](sshErr)
	canAskUser := ctx.Err() == nil && a.fleet.cfg.Confirm != nil
	learnedBefore := a.learnCount.Load() > 0
	if hostIsUntrusted || !canAskUser || learnedBefore {
		return nil, sshErr
	}
	cert, err := CertificateShown(ctx, a.host.API)
	if err != nil {
		return nil, &LostError{Node: a.host.Name, What: "read the certificate of " + a.host.API, Err: withoutAddress(err)}
	}
	if err := a.fleet.cfg.Confirm([]HostKey{CertificateKey(a.host.Name, a.host.API, cert)}); err != nil {
		return nil, fmt.Errorf("%s: the certificate of the API cannot be read over SSH (%w), and was not confirmed: %w", a.host.Name, sshErr, err)
	}
	return []*x509.Certificate{cert}, nil
}

// CertificateKey returns the certificate of a node's API in the form in which the user confirms it.
func CertificateKey(node, addr string, cert *x509.Certificate) HostKey {
	return HostKey{Node: node, Addr: addr, Type: certificateType, Fingerprint: pve.FormatFingerprint(sha256.Sum256(cert.Raw))}
}

// withoutAddress removes the prefix such as "dial tcp 192.0.2.1:22" from a network error, for a message that names the address itself.
func withoutAddress(err error) error {
	if op, ok := err.(*net.OpError); ok {
		return op.Err
	}
	return err
}
