package remote

import (
	"cmp"
	"crypto/x509"
	"net"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// hostsFor returns the hosts of a certificate that can replace the host of a URL. There are several if it does not show which is the node.
func hostsFor(leaf *x509.Certificate, host string) []string {
	names, domains := namesOf(leaf)
	var addresses []string
	for _, ip := range leaf.IPAddresses {
		if !ip.IsLoopback() {
			addresses = append(addresses, ip.String())
		}
	}

	hostIsName := net.ParseIP(host) == nil
	node := "NODE"
	if hostIsName {
		node = firstLabel(strings.ToLower(host))
	}

	switch ofNode := namesOfNode(names, node); {
	case len(ofNode) > 0:
		return []string{longest(ofNode)}
	case len(domains) > 0:
		var hosts []string
		for _, domain := range domains {
			hosts = append(hosts, node+"."+domain)
		}
		return hosts
	case hostIsName && len(addresses) == 1 && pve.IsFromClusterCA(leaf): // the name that a node has given itself is often not in DNS
		return addresses
	case len(names) == 0:
		return addresses
	case len(namesOfNode(names, firstLabel(names[0]))) == len(names):
		return []string{longest(names)}
	}
	return names
}

// namesOf returns the host names of a certificate, and the domains of its wildcards. It leaves out what is no host name, because users
// paste the advice into a shell.
func namesOf(leaf *x509.Certificate) (names, domains []string) {
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789.-_"
	for _, name := range leaf.DNSNames {
		name, isWildcard := strings.CutPrefix(strings.ToLower(name), "*.")
		switch {
		case name == "", name == "localhost", strings.Trim(name, allowed) != "":
		case isWildcard:
			domains = append(domains, name)
		default:
			names = append(names, name)
		}
	}
	return names, domains
}

func namesOfNode(names []string, node string) (found []string) {
	for _, name := range names {
		if firstLabel(name) == node {
			found = append(found, name)
		}
	}
	return found
}

func firstLabel(name string) string {
	label, _, _ := strings.Cut(name, ".")
	return label
}

func longest(names []string) string {
	return slices.MaxFunc(names, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
}
