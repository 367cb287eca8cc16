package connect

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/textfile"
)

// A presented is the chain of certificates at a host, for which the first one is made.
type presented struct {
	host  string
	chain []*x509.Certificate
}

// isFromCA reports whether the certificate of a CA could make a chain valid for its host.
func (p presented) isFromCA() bool {
	leaf := p.chain[0]
	return leaf.VerifyHostname(p.host) == nil && !bytes.Equal(leaf.RawIssuer, leaf.RawSubject)
}

// highestCA returns the last CA in the chain that makes it valid, or nil.
func (p presented) highestCA() *x509.Certificate {
	for _, ca := range slices.Backward(p.chain[1:]) {
		if ca.IsCA && rootOf(p.chain, p.host, poolOf([]*x509.Certificate{ca})) != nil {
			return ca
		}
	}
	return nil
}

// findAPI returns how the exporter reaches the nodes. It asks for a CA that it lacks, because a fingerprint ends with each renewal.
func (r *Run) findAPI(ctx context.Context, t *target) (apiSettings, error) {
	finder := urlFinder{cluster: t.cluster, node: t.wantRecord.Node}
	api, err := findURLs(ctx, finder, t.instance, t.nodeAt)
	if err != nil {
		return api, err
	}

	var cas []*x509.Certificate
	switch {
	case r.CAFile != "":
		if cas, err = readCA(r.CAFile, api.certificates); err != nil {
			return api, usage("--ca-file: " + err.Error())
		}
	case r.Ask != nil && api.lacksCA != nil:
		cas, err = r.askForCA(api.lacksCA)
	}
	if cas == nil {
		return api, err
	}

	trusting := t.instance
	for _, ca := range cas {
		trusting.ca = withCA(trusting.ca, ca)
	}
	return findURLs(ctx, finder, trusting, t.nodeAt)
}

// askForCA returns nil if the user has no such file.
func (r *Run) askForCA(unknown []presented) ([]*x509.Certificate, error) {
	r.report(fmt.Sprintf("The certificate of %s is from the CA %q. Without that CA, the exporter loses the node at each renewal.",
		unknown[0].host, unknown[0].chain[0].Issuer.CommonName))
	for {
		file, err := r.Ask("The file with the certificate of that CA (Enter goes on without it)")
		if file == "" || err != nil {
			return nil, err
		}
		cas, err := readCA(textfile.Unquote(file), unknown)
		if err == nil {
			return cas, nil
		}
		r.report(err.Error())
	}
}

// readCA returns the certificates in a file, as PEM or DER. They must make one of some chains valid.
func readCA(file string, chains []presented) ([]*x509.Certificate, error) {
	data, err := textfile.Read(file, textfile.MaxConfig)
	if err != nil {
		return nil, err
	}
	cas, err := x509.ParseCertificates(data)
	if err != nil {
		cas = pve.ParseCertificates([]byte(textfile.Decode(data)))
	}

	cas = slices.DeleteFunc(cas, func(c *x509.Certificate) bool { return !c.IsCA })
	if len(cas) == 0 {
		return nil, errors.New(file + " has no certificate of a CA")
	}
	if !slices.ContainsFunc(chains, func(p presented) bool { return rootOf(p.chain, p.host, poolOf(cas)) != nil }) {
		return nil, errors.New(file + " makes the certificate of no node valid: it is another CA, or lacks an intermediate one")
	}
	return cas, nil
}
