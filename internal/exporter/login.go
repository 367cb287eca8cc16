package exporter

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source"
)

// A Login has the credentials with which a program reads the exporters of the cluster, as the user secure.PagerUser.
type Login struct {
	Password string // "" on a node that has neither an authkey nor the files of `quorate setup --secure`
	CA       []byte // the CA that has signed the certificates of all exporters; nil if it is unknown
}

// ReadLogin returns the login for an exporter whose web configuration is at the path webConfig. With the configuration of `quorate setup
// --secure`, the login is in files that the setup has written, and with that of `quorate connect`, it is beside the configuration. With any
// other one, the password is derived from corosync's authkey. Only root can read these files.
func ReadLogin(webConfig, authkeyPath string) (Login, error) {
	if path := pageSecretsOf(webConfig); path != "" {
		return readPageLogin(path)
	}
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

// pageSecretsOf returns the path of the secrets that `quorate connect` has written beside its web configuration, or "" for any other one.
func pageSecretsOf(webConfig string) string {
	path := filepath.Join(filepath.Dir(webConfig), secure.PageSecrets)
	if filepath.Base(webConfig) != secure.PageWebConfig || !Exists(path) {
		return ""
	}
	return path
}

func readPageLogin(path string) (Login, error) {
	text, err := source.ReadFile(path)
	if err != nil {
		return Login{}, err
	}
	secrets, err := secure.ParseSecrets(string(text))
	if err != nil {
		return Login{}, fmt.Errorf("%s is damaged: run `quorate connect`", path)
	}
	return Login{Password: secrets.Login, CA: []byte(secrets.Trusted())}, nil
}

// TLS returns the TLS settings for a client of the exporters. Without a CA, the exporters have the user's own certificates, and the client
// does not verify them. It could not: they are issued for the names of the nodes instead of their addresses, and often by a private CA.
func (l Login) TLS() (*tls.Config, error) {
	if l.CA == nil {
		return &tls.Config{InsecureSkipVerify: true}, nil
	}
	return secure.ClientTLS(l.CA)
}
