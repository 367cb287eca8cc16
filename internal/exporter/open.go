package exporter

import (
	"net"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/packaging"
)

// isOpenUnasked reports whether other machines can read the exporter without a login, although its user has not chosen that. dropIn is the
// path of the file in which `quorate setup` stores the choice.
//
// A web configuration and a socket of systemd are choices too. So is the address of an exporter with only a token. That of a node is not:
// its unit, the container image and earlier releases of `quorate setup` set it.
func (p *Program) isOpenUnasked(isNode bool, dropIn string) bool {
	if *p.Web.WebConfigFile != "" || *p.Web.WebSystemdSocket || !slices.ContainsFunc(*p.Web.WebListenAddresses, isReachable) {
		return false
	}
	if !isNode {
		return p.hasDefaultAddress
	}
	text, _ := os.ReadFile(dropIn) // without the file, no choice is stored
	return !strings.Contains(string(text), packaging.OpenByChoice)
}

// isReachable reports whether other machines can connect to a listen address.
func isReachable(address string) bool {
	host, _, _ := net.SplitHostPort(address) // the server reports a wrong address
	return host != "localhost" && !net.ParseIP(host).IsLoopback()
}
