package remote

import (
	"cmp"
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

const clusterCAFile = "/etc/pve/pve-root-ca.pem"

// A trust finds out why a handshake has failed. Its results are only for advice: it never makes a certificate trusted.
type trust struct {
	config pve.TLSConfig
	system *x509.CertPool // nil, except in tests: the CAs of the system
}

// A refusedCertificate is the certificate of a URL, with the result of each check. A handshake reports only the first that fails.
type refusedCertificate struct {
	leaf        *x509.Certificate
	fingerprint string
	host, port  string // of the URL
	at          time.Time

	fileCAs   []*x509.Certificate // those of --pve.ca-file; without any, the system's CAs are trusted
	issuerErr error               // nil if a trusted CA has issued it
	systemCA  *x509.Certificate   // the CA of the system that has issued it, or nil
}

// examine completes the failure of a handshake, if the CA file or the certificate is its cause.
func (t trust) examine(ctx context.Context, f *Failure) {
	fileCAs, err := t.readFile(context.WithoutCancel(ctx))
	if err != nil {
		f.lacksCAs = true
		f.Cause = "the file of --pve.ca-file cannot be used: " + err.Error()
		f.advice = toDo("make it a readable copy of " + clusterCAFile + " from a node; for certificates of a public CA, leave out --pve.ca-file")
		return
	}

	untrusted, ok := errors.AsType[*pve.UntrustedError](f)
	if !ok {
		return
	}

	c := &refusedCertificate{leaf: untrusted.Chain[0], fingerprint: untrusted.Fingerprint, at: time.Now(), fileCAs: fileCAs}
	c.host, c.port, _ = net.SplitHostPort(f.Address) // the client has joined them
	c.systemCA, c.issuerErr = rootOf(untrusted.Chain, t.system, c.at)
	if len(fileCAs) > 0 {
		_, c.issuerErr = rootOf(untrusted.Chain, poolOf(fileCAs), c.at)
	}

	// There is no fault if the file has been corrected since the handshake.
	if faults := c.faults(); len(faults) > 0 {
		f.Cause = "the certificate is not trusted: " + strings.Join(faults, ", and ")
		f.certificate = c
		f.advice = c.advice(otherURLs{})
	}
}

// readFile returns the certificates of the CA file. There are none if it is not set, missing or empty.
func (t trust) readFile(ctx context.Context) ([]*x509.Certificate, error) {
	if t.config.ReadTrusted == nil {
		return nil, nil
	}
	trusted, err := t.config.ReadTrusted(ctx)
	if err != nil {
		return nil, err
	}

	all := pve.ParseCertificates(trusted.CAs)
	if len(trusted.CAs) > 0 && len(all) == 0 {
		return nil, errors.New("it has no PEM certificate")
	}
	return all, nil
}

// rootOf returns the CA among roots that has issued a chain. It ignores the names and the dates of the server's own certificate.
func rootOf(chain []*x509.Certificate, roots *x509.CertPool, at time.Time) (*x509.Certificate, error) {
	leaf := chain[0]
	switch {
	case at.After(leaf.NotAfter):
		at = leaf.NotAfter
	case at.Before(leaf.NotBefore):
		at = leaf.NotBefore
	}

	verified, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: poolOf(chain[1:]), CurrentTime: at})
	if err != nil {
		return nil, err
	}
	return verified[0][len(verified[0])-1], nil
}

func poolOf(all []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range all {
		pool.AddCert(c)
	}
	return pool
}

func (c *refusedCertificate) hasExpired() bool { return c.at.After(c.leaf.NotAfter) }

func (c *refusedCertificate) isNotYetValid() bool { return c.at.Before(c.leaf.NotBefore) }

func (c *refusedCertificate) hasOtherName() bool { return c.leaf.VerifyHostname(c.host) != nil }

// isChainInvalid reports whether the issuer is known, but a certificate of the chain has expired or is not meant for its use.
func (c *refusedCertificate) isChainInvalid() bool {
	_, is := errors.AsType[x509.CertificateInvalidError](c.issuerErr)
	return is
}

// faults returns all reasons for the refusal.
func (c *refusedCertificate) faults() (all []string) {
	switch {
	case c.issuerErr == nil:
	case c.isChainInvalid():
		all = append(all, "its chain is not valid ("+c.issuerErr.Error()+")")
	case len(c.fileCAs) > 0:
		all = append(all, "its CA is not in the file of --pve.ca-file")
	default:
		all = append(all, "its CA is not among the system's CAs")
	}

	switch {
	case c.hasExpired():
		all = append(all, "it has expired on "+c.leaf.NotAfter.Format(time.DateOnly))
	case c.isNotYetValid():
		all = append(all, "it is valid only from "+human.UTC(c.leaf.NotBefore))
	}

	if c.hasOtherName() {
		all = append(all, "it is not valid for the host in the URL")
	}
	return all
}

// advice returns a repair for each fault, so that one attempt is enough.
func (c *refusedCertificate) advice(others otherURLs) (a advice) {
	if c.issuerErr != nil {
		a.steps = append(a.steps, c.issuerRepair(others))
	}

	switch {
	case c.hasExpired() && pve.IsFromClusterCA(c.leaf):
		a.steps = append(a.steps, "on the node, renew it with `"+pve.RenewCommand+"`")
	case c.hasExpired():
		a.steps = append(a.steps, "renew it; with ACME, run `pvenode acme cert renew` on the node")
	case c.isNotYetValid():
		a.steps = append(a.steps, "check the clocks of this machine and of the node")
	}

	if c.hasOtherName() {
		switch hosts := hostsFor(c.leaf, c.host); len(hosts) {
		case 0:
			a.steps = append(a.steps, "install a certificate that has the node's name as a subject alternative name")
		case 1:
			a.urls = []string{"https://" + net.JoinHostPort(hosts[0], c.port)}
		default:
			a.steps = append(a.steps, "in the URL, use the name of the certificate that leads to the same node: "+human.FirstNames(hosts))
		}
	}

	// A certificate of a public CA needs no fingerprint, and ACME replaces it every two months.
	if c.systemCA == nil {
		a.fingerprints = []string{c.fingerprint}
	}
	return a
}

// issuerRepair says how to trust the CA of the certificate. A CA file replaces the system's CAs, so it needs the CAs of all URLs.
func (c *refusedCertificate) issuerRepair(others otherURLs) string {
	hasFile := len(c.fileCAs) > 0
	isClusterCA := func(ca *x509.Certificate) bool { return ca.IsCA && pve.IsFromClusterCA(ca) }

	switch {
	case c.systemCA != nil && (others.useCAs || others.needCAFile):
		return "other URLs need the file of --pve.ca-file, so add the system's CA " + quoteName(c.systemCA.Subject) + " to it"
	case c.systemCA != nil:
		return "leave out --pve.ca-file, because the system's CAs accept the issuer (on a machine with /etc/pve, write `--pve.ca-file=`)"
	case c.isChainInvalid():
		return "check the clock of this machine, or replace the certificate that is not valid, on the node or in the file of --pve.ca-file"
	}

	ca := "the certificate of the CA " + quoteName(c.leaf.Issuer)
	if pve.IsFromClusterCA(c.leaf) {
		ca = clusterCAFile + " from the node"
	}

	switch {
	case !hasFile && others.useCAs:
		return "copy " + ca + ", and set --pve.ca-file to the copy; if other nodes have certificates of a public CA, add that CA to the file"
	case !hasFile:
		return "copy " + ca + ", and set --pve.ca-file to the copy"
	case !others.useCAs:
		return "copy " + ca + " to the file of --pve.ca-file"
	case pve.IsFromClusterCA(c.leaf) && slices.ContainsFunc(c.fileCAs, isClusterCA):
		return "the file has the CA of other URLs: " + ownExporter + "; on a node of this cluster, run `" + pve.RenewCommand + "`"
	}
	return "add " + ca + " to the file of --pve.ca-file"
}

// quoteName returns the name of a CA. It is quoted and shortened, because a server that is not trusted may have chosen it.
func quoteName(name pkix.Name) string {
	return fmt.Sprintf("%.64q", cmp.Or(name.CommonName, name.String()))
}
