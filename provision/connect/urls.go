package connect

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// chainAt returns the certificates that the server at an address presents. It verifies nothing, and sends no request.
func chainAt(ctx context.Context, address string) ([]*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates, nil
}

// A nodeURL is the way from this machine to the API of a node. If none was found, url is "".
type nodeURL struct {
	url         string
	needsCAFile bool
	publicCA    *x509.Certificate // the CA of the system that has issued the certificate, or nil
	fingerprint string            // is set if no CA vouches for the certificate at url

	presentedCA *x509.Certificate // an unknown CA that the node has sent with its certificate, or nil
	certificate *presented        // nil if no CA can make it valid
}

// A urlFinder finds the URLs of the nodes, and what the exporter must trust for them.
type urlFinder struct {
	cluster clusterInfo
	node    string         // as the user has named the node that answers
	cas     *x509.CertPool // of the cluster, and of the instance's file
	system  *x509.CertPool // nil, except in tests: the CAs of the system
}

// find tries the addresses of a node. Its IP address comes first, so that the monitoring does not depend on DNS.
func (f urlFinder) find(ctx context.Context, n pve.Member) nodeURL {
	// Without the answer of the node, only a certificate from a known CA counts.
	var own *x509.Certificate
	if n.Online.V {
		files, _ := readCertificates(ctx, f.cluster.api, n.Name)
		if own = files["pveproxy-ssl.pem"]; own == nil {
			own = files["pve-ssl.pem"]
		}
	}

	var pinned nodeURL
	for _, address := range f.addresses(n, own) {
		chain, err := chainAt(ctx, address)
		if err != nil {
			continue
		}

		url := "https://" + address
		isOwn := own != nil && own.Equal(chain[0])
		cert := &presented{hostOf(address), chain}
		if (isOwn || own == nil) && rootOf(chain, cert.host, f.cas) != nil {
			return nodeURL{url: url, needsCAFile: true, certificate: cert}
		}
		if !isOwn {
			continue
		}
		if root := rootOf(chain, cert.host, f.system); root != nil {
			return nodeURL{url: url, publicCA: root, certificate: cert}
		}
		// The handshake has shown that the chain comes from the node.
		if ca := cert.highestCA(); ca != nil {
			return nodeURL{url: url, needsCAFile: true, presentedCA: ca, certificate: cert}
		}

		if pinned.url == "" {
			pinned = nodeURL{url: url, fingerprint: pve.FormatFingerprint(sha256.Sum256(own.Raw))}
		}
		if pinned.certificate == nil && cert.isFromCA() {
			pinned.certificate = cert
		}
	}
	return pinned
}

// addresses returns each HOST:PORT at which a node may answer. own is its certificate, or nil.
func (f urlFinder) addresses(n pve.Member, own *x509.Certificate) (all []string) {
	hosts := []string{n.IP}
	if n.Name == f.cluster.members.Node {
		hosts = append(hosts, f.node)
	}
	if own != nil {
		for _, name := range own.DNSNames { // one certificate can have the names of all nodes
			label, domain, _ := strings.Cut(name, ".")
			switch {
			case label == "*":
				hosts = append(hosts, n.Name+"."+domain)
			case strings.EqualFold(label, n.Name), len(own.DNSNames) == 1:
				hosts = append(hosts, name)
			}
		}
	}

	for _, host := range append(hosts, n.Name) {
		if address := net.JoinHostPort(endpointOf(host)); host != "" && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

// rootOf returns the CA among roots that makes a chain valid for a host, or nil.
func rootOf(chain []*x509.Certificate, host string, roots *x509.CertPool) *x509.Certificate {
	verified, err := chain[0].Verify(x509.VerifyOptions{DNSName: host, Roots: roots, Intermediates: poolOf(chain[1:])})
	if err != nil {
		return nil
	}
	return verified[0][len(verified[0])-1]
}

func poolOf(all []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range all {
		pool.AddCert(c)
	}
	return pool
}

// withCA returns a CA file that has ca. It replaces a CA of the same name, because Proxmox VE renews its CA.
func withCA(file []byte, ca *x509.Certificate) []byte {
	all := pve.ParseCertificates(file)
	if ca == nil || slices.ContainsFunc(all, ca.Equal) {
		return file
	}

	var text []byte
	for _, c := range append(slices.DeleteFunc(all, func(c *x509.Certificate) bool { return hasSameName(c, ca) }), ca) {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return text
}

// apiSettings say how the exporter reaches the nodes.
type apiSettings struct {
	lines   []flagLine
	ca      []byte // nil if the exporter trusts the CAs of the system
	working string // a URL that has answered
	notes   []string

	certificates []presented // of the nodes
	lacksCA      []presented // those that are trusted only by their fingerprint
}

// findURLs returns a URL for each node that the user's own flags lack. nodeAt has the nodes that have answered at the instance's URLs.
func findURLs(ctx context.Context, f urlFinder, i instance, nodeAt map[string]string) (apiSettings, error) {
	s := apiSettings{ca: withCA(i.ca, f.cluster.ca)}
	f.cas = poolOf(pve.ParseCertificates(s.ca))
	members := slices.SortedFunc(slices.Values(f.cluster.members.Nodes), func(a, b pve.Member) int { return strings.Compare(a.Name, b.Name) })
	found, _ := parallel.MapLimit(members, 4, func(n pve.Member) (nodeURL, error) { return f.find(ctx, n), nil })

	for _, u := range found {
		s.ca = withCA(s.ca, u.publicCA) // a CA file replaces the CAs of the system
		if ca := u.presentedCA; ca != nil && !slices.ContainsFunc(pve.ParseCertificates(s.ca), ca.Equal) {
			s.ca = withCA(s.ca, ca)
			s.notes = append(s.notes, "the exporter trusts the CA "+strconv.Quote(ca.Subject.CommonName)+", which has issued the certificate at "+u.url)
		}
		if u.certificate != nil {
			s.certificates = append(s.certificates, *u.certificate)
		}
	}
	if len(i.ca) == 0 && !slices.ContainsFunc(found, func(u nodeURL) bool { return u.needsCAFile }) {
		s.ca = nil
	}

	ownURLs := valuesOf(i.flags.own, flagURL)
	for _, url := range ownURLs {
		if s.working == "" && nodeAt[url] != "" {
			s.working = url
		}
		if nodeAt != nil && nodeAt[url] == "" {
			s.notes = append(s.notes, "your URL "+url+" does not work now: `quorate check` shows why")
		}
	}
	for k, n := range members {
		if s.working == "" {
			s.working = found[k].url
		}
		if !slices.ContainsFunc(ownURLs, func(url string) bool { return leadsTo(ctx, url, n, nodeAt) }) {
			s.add(n, found[k], i.flags)
		}
	}

	if s.working == "" && ctx.Err() == nil {
		return s, &accessError{text: "the API of no node answers this machine: check that the firewall allows port " + pve.DefaultPort +
			", and that pveproxy runs on " + f.cluster.members.Node}
	}
	return s, ctx.Err()
}

// leadsTo reports whether a URL of the user is that of a node.
func leadsTo(ctx context.Context, url string, n pve.Member, nodeAt map[string]string) bool {
	if node, hasAnswered := nodeAt[url]; hasAnswered {
		return node == n.Name
	}
	label, _, _ := strings.Cut(hostOf(url), ".")
	return strings.EqualFold(label, n.Name) || slices.Contains(addressesOf(ctx, url), net.JoinHostPort(n.IP, pve.DefaultPort))
}

// add adds the flags for a node. If it does not answer, it keeps those that it has in old.
func (s *apiSettings) add(n pve.Member, found nodeURL, old flagsFile) {
	var lines []flagLine
	for _, l := range old.block {
		if l.node == n.Name && (l.name == flagURL || l.name == flagFingerprint) {
			lines = append(lines, l)
		}
	}

	switch {
	case found.fingerprint != "":
		lines = []flagLine{newFlagLine(flagURL, found.url), newFlagLine(flagFingerprint, found.fingerprint)}
		repair := "run this command again after each renewal"
		if found.certificate != nil {
			repair = "to keep the node after a renewal, add --ca-file with the certificate of its CA"
			s.lacksCA = append(s.lacksCA, *found.certificate)
		}
		s.notes = append(s.notes, "no known CA vouches for "+found.url+", so the exporter trusts only its present certificate: "+repair)
	case found.url != "":
		lines = []flagLine{newFlagLine(flagURL, found.url)}
	case lines != nil:
		s.notes = append(s.notes, n.Name+" does not answer this machine, so its URL is not tested")
	default:
		s.notes = append(s.notes, n.Name+" does not answer this machine on port "+pve.DefaultPort+", so it gets no URL: "+
			"run this command again when it does")
		return
	}
	s.lines = append(append(s.lines, flagLine{text: "# " + n.Name}), lines...)
}
