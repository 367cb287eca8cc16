package connect

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/remote"
)

// An accessError means that the node does not answer, or refuses the login. Its text replaces advice about a cluster file.
type accessError struct {
	text  string
	cause error
}

func (e *accessError) Error() string { return e.text }
func (e *accessError) Unwrap() error { return e.cause }

func isUnreachable(err error) bool {
	_, is := errors.AsType[*accessError](err)
	return is || nodes.Unreachable(err)
}

// logIn logs in to a node over SSH as root, and returns its API.
func (r *Run) logIn(ctx context.Context, node string) (pve.API, error) {
	fleet, err := r.LogIn(ctx, node)
	if err != nil {
		return nil, explainLogin(node, err)
	}
	r.fleet = fleet
	if _, err := nodes.Read(ctx, fleet.Shell(node), pve.DefaultFilesRoot+"/.members"); err != nil {
		return nil, explainLogin(node, err)
	}
	r.report("Logged in to " + node + ". Reading the cluster.")

	// The user root@pam can be disabled, and the pveproxy of this node can be down.
	if err := fleet.UseHTTPS(ctx, node); err != nil && ctx.Err() == nil {
		r.report("This run uses pvesh, which can take some minutes, because the login to the API of " + node + " has failed: " + err.Error())
	}
	return fleet.API(node), nil
}

// explainLogin returns the error for a login, or a first read over SSH, that has failed.
func explainLogin(node string, err error) error {
	if refused, is := errors.AsType[*nodes.LoginError](err); is {
		return &accessError{fmt.Sprintf("cannot log in to %s over SSH as root: %v: check the password or your SSH key", node, refused.Err), err}
	}
	if unknown, is := errors.AsType[*nodes.UnknownHostsError](err); is {
		return &accessError{"the SSH host key is not known, and there is no terminal to ask. Check it, and add --accept-new-host-keys:\n" +
			nodes.KeyTable(unknown.Keys), err}
	}

	_, isLost := errors.AsType[*nodes.LostError](err)
	_, hasFailed := errors.AsType[*nodes.CommandError](err)
	switch {
	case isLost:
		return &accessError{err.Error() + ": check the name, and that the node is on", err}
	case hasFailed, errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s is no node of Proxmox VE, or pve-cluster does not run there: %w", node, err)
	}
	return err
}

// suggestToken adds to the error of a login the other way of a setup. A removal takes no token.
func suggestToken(err error) error {
	_, isRefused := errors.AsType[*nodes.LoginError](err)
	if _, isLost := errors.AsType[*nodes.LostError](err); isRefused || isLost {
		return fmt.Errorf("%w; without SSH, use --ask-token", err)
	}
	return err
}

// endpointOf returns the host and the port of the API that a URL, HOST:PORT or HOST names.
func endpointOf(text string) (host, port string) {
	if u, err := url.Parse(text); err == nil && u.Host != "" {
		text = u.Host
	}
	if host, port, err := net.SplitHostPort(text); err == nil {
		return host, port
	}
	return strings.Trim(text, "[]"), pve.DefaultPort
}

// checkNode refuses an address for messages in the place of the node. Its server would get the login, and so root's password.
func checkNode(text string) error {
	scheme, rest, isURL := strings.Cut(text, "://")
	if !isURL {
		rest = text
	}
	host, _, _ := strings.Cut(strings.TrimPrefix(rest, "root@"), "/")
	if strings.Contains(host, "@") || isURL && !slices.Contains([]string{"https", "http", "ssh"}, scheme) {
		return usage("name only a node, as in `quorate connect pve1`: it logs in as root, and an address for messages belongs after --notify")
	}
	return nil
}

// plainNode returns a node without what people copy with it: root@, or the URL of its web interface. Only an unusual port stays.
func plainNode(text string) string {
	host, port := endpointOf(strings.TrimPrefix(text, "root@"))
	if port == pve.DefaultPort {
		return host
	}
	return net.JoinHostPort(host, port)
}

func hostOf(text string) string {
	host, _ := endpointOf(text)
	return host
}

// logInWithToken returns the user's token and the API of r.Node. It sends the token only after the user has confirmed the certificate.
func (r *Run) logInWithToken(ctx context.Context, node string) (string, *tokenAccess, error) {
	address := net.JoinHostPort(endpointOf(node))
	chain, err := chainAt(ctx, address)
	if err != nil {
		return "", nil, &accessError{fmt.Sprintf("the API at %s does not answer: %v: check the name, the port and the firewall", address, err), err}
	}
	if err := r.confirmCertificate(node, address, chain[0]); err != nil {
		return "", nil, err
	}

	token, err := r.ReadToken(ctx)
	if err != nil {
		return "", nil, err
	}
	r.hideToken(token)

	access, err := openToken(ctx, token, []string{address}, pve.TLSConfig{Fingerprints: [][32]byte{sha256.Sum256(chain[0].Raw)}})
	return token, access, err
}

func (r *Run) confirmCertificate(node, address string, cert *x509.Certificate) error {
	key := nodes.CertificateKey(node, address, cert)
	const compare = "compare it with the output of `pvenode cert info` on the node"
	if r.Fingerprint != "" {
		want, err := pve.ParseFingerprint(r.Fingerprint)
		if err != nil {
			return usage(err.Error())
		}
		if want != sha256.Sum256(cert.Raw) {
			return &accessError{text: "the token was not sent, because " + address + " has another fingerprint, " + key.Fingerprint + ": " + compare}
		}
		return nil
	}

	err := r.ConfirmKeys([]nodes.HostKey{key})
	if _, noTerminal := errors.AsType[*nodes.UnknownHostsError](err); noTerminal {
		return &accessError{"the certificate of " + address + " is not known: " + compare + ", and add --fingerprint " + key.Fingerprint, err}
	}
	return err
}

func (r *Run) hideToken(token string) {
	_, secret, _ := strings.Cut(token, "=")
	r.Redact.Add(secret)
}

// A tokenAccess reads a cluster with a token that has all rights that the exporter needs.
type tokenAccess struct {
	api    *pve.Client
	nodeAt map[string]string // the node that has answered at each URL
	close  func()
}

// openToken asks each URL with a token. It fails unless one of them works.
func openToken(ctx context.Context, token string, urls []string, trust pve.TLSConfig) (*tokenAccess, error) {
	id, secret, _ := strings.Cut(token, "=")
	auth := pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)}
	cluster, err := remote.New(pve.Config{Endpoints: urls, Auth: auth, TLS: trust, ReadOnly: true})
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, cluster.Close)()

	access := &tokenAccess{nodeAt: map[string]string{}, close: cluster.Close}
	hasQuorum := false
	for i, v := range cluster.Views() {
		if v.Err != nil {
			err = v.Err
			continue
		}
		access.nodeAt[urls[i]] = v.Members.Node
		if !hasQuorum {
			access.api = v.Client
			hasQuorum = v.Quorate
		}
	}
	if access.api != nil {
		err = remote.CheckRights(ctx, access.api)
	}
	if err == nil {
		return access, nil
	}

	cluster.Close()
	if f, is := errors.AsType[*remote.Failure](err); is {
		return nil, &accessError{f.Address + ": " + f.Cause + ": " + f.Repair(), err}
	}
	return nil, err
}

// trustOf returns what an exporter with these flags and this CA file trusts.
func trustOf(flags flagsFile, ca []byte) pve.TLSConfig {
	trust := pve.TLSConfig{ReadTrusted: pve.Trusted{CAs: ca}.Read}
	for _, text := range flags.values(flagFingerprint) {
		if pin, err := pve.ParseFingerprint(text); err == nil { // the exporter reports one that is not valid
			trust.Fingerprints = append(trust.Fingerprints, pin)
		}
	}
	return trust
}

// addressesOf returns HOST:PORT for the hosts of some URLs, and for the addresses that they resolve to.
func addressesOf(ctx context.Context, urls ...string) (all []string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, u := range urls {
		host, port := endpointOf(u)
		found, _ := net.DefaultResolver.LookupHost(ctx, host) // an alias of SSH has none
		for _, address := range append(found, host) {
			all = append(all, net.JoinHostPort(address, port))
		}
	}
	return all
}

// instanceAt returns the instance that reads a cluster through one of these nodes, or nil.
func instanceAt(ctx context.Context, all []instance, hosts ...string) *instance {
	if len(all) == 0 {
		return nil
	}

	wanted := addressesOf(ctx, hosts...)
	for i, candidate := range all {
		urls := candidate.flags.values(flagURL)
		if candidate.record != nil {
			urls = append(urls, candidate.record.Node)
		}
		if slices.ContainsFunc(addressesOf(ctx, urls...), func(a string) bool { return slices.Contains(wanted, a) }) {
			return &all[i]
		}
	}
	return nil
}

// instanceOfNode returns the instance that reads the cluster of a node, or nil. It needs no login. A node for which no instance has a URL
// is recognised by the CA of its certificate.
func instanceOfNode(ctx context.Context, all []instance, node string) *instance {
	if i := instanceAt(ctx, all, node); i != nil || len(all) == 0 {
		return i
	}

	chain, err := chainAt(ctx, net.JoinHostPort(endpointOf(node)))
	if err != nil || !pve.IsFromClusterCA(chain[0]) {
		return nil
	}
	hasIssued := func(ca *x509.Certificate) bool { return chain[0].CheckSignatureFrom(ca) == nil }
	for i, candidate := range all {
		if slices.ContainsFunc(pve.ParseCertificates(candidate.ca), hasIssued) {
			return &all[i]
		}
	}
	return nil
}

// node returns a node of the instance's cluster.
func (i instance) node() string {
	if i.record != nil {
		return i.record.Node
	}
	return hostOf(i.flags.value(flagURL))
}
