package exporter

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source"
)

// A Login is how a program reads the exporters of the cluster, as the user secure.PagerUser.
type Login struct {
	Password string // "" on a node that has neither an authkey nor the files of `quorate setup --secure`
	CA       []byte // that has signed the certificates of all exporters; nil if it is unknown
}

// ReadLogin returns the login for the exporter with a web configuration. Only root can read it.
func ReadLogin(webConfig, authkeyPath string) (Login, error) {
	if webConfig != secure.WebConfig {
		authkey, err := readOptional(authkeyPath)
		if err != nil || len(authkey) == 0 {
			return Login{}, err
		}
		return Login{Password: secure.PagerPassword(fmt.Sprintf("%x", sha256.Sum256(authkey)))}, nil
	}
	password, err := source.ReadFile(secure.LoginFile)
	if err != nil {
		return Login{}, fmt.Errorf("read the login of the pager (`quorate setup` writes it): %w", err)
	}
	ca, err := source.ReadFile(secure.CAFile)
	if err != nil {
		return Login{}, fmt.Errorf("read the CA of the exporters (`quorate setup` writes it): %w", err)
	}
	return Login{Password: string(password), CA: ca}, nil
}

// TLS returns the settings of a client. Without a CA it verifies nothing: the user's own certificate is for the name of a node, and
// often from a CA that only the user knows.
func (l Login) TLS() (*tls.Config, error) {
	if l.CA == nil {
		return &tls.Config{InsecureSkipVerify: true}, nil
	}
	return secure.ClientTLS(l.CA)
}
