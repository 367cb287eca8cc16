package exporter

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
)

// ListenVariable is the environment variable that can have the address on which the exporter listens.
const ListenVariable = "QUORATE_LISTEN_ADDRESS"

// DefaultPort is the port of the exporter, unless the user sets an address.
const DefaultPort = "9921"

// ListenAddresses returns the addresses that the user has set, or else the default. The other nodes must reach the exporter of a node.
// The unit quorate@ listens there too if its file of flags has no address. Any other exporter serves only its own machine, because it has no
// login by default.
func (p *Program) ListenAddresses() []string {
	switch {
	case len(*p.Web.WebListenAddresses) > 0:
		return *p.Web.WebListenAddresses
	case p.Sources.isNode(), isTokenService():
		return []string{":" + DefaultPort}
	}
	return []string{loopbackAddress}
}

// isTokenService reports whether the unit quorate@ has started this process. The unit sets no address, because no upgrade reaches a user's
// copy of it.
func isTokenService() bool {
	return strings.HasPrefix(filepath.Base(os.Getenv(StateVariable)), "quorate@")
}

const loopbackAddress = "127.0.0.1:" + DefaultPort

// useDefaultAddress sets the address if the user has set none.
func (p *Program) useDefaultAddress(log *slog.Logger) {
	if len(*p.Web.WebListenAddresses) > 0 {
		return
	}

	*p.Web.WebListenAddresses = p.ListenAddresses()
	p.hasDefaultAddress = true
	if (*p.Web.WebListenAddresses)[0] == loopbackAddress && !*p.Web.WebSystemdSocket {
		log.Info("listening only on localhost; to open the port to other machines, add --web.listen-address=:" + DefaultPort +
			", and --web.login=HOST for TLS and a login")
	}
}
