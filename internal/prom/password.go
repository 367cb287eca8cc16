package prom

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
)

// A PasswordSource returns the password of a pager's Alertmanager and relay, or "" if they have none.
type PasswordSource func(context.Context) (string, error)

// ReadPassword reads the password of an Alertmanager from a file. The result is "" if the file does not exist.
func ReadPassword(path string) (string, error) {
	text, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case errors.Is(err, fs.ErrPermission):
		return "", fmt.Errorf("%w: run this as root", err)
	}
	return string(text), err
}

// WithLocalLogins returns a client that logs in to an Alertmanager that Quorate has installed on this machine, if it has its address.
func (p Client) WithLocalLogins() Client {
	p.PasswordFiles = map[string]string{pager.Local(pager.AlertmanagerPort): pager.PasswordFile, pager.Local(9093): pager.ConnectPasswordFile}
	return p
}

// localLogin returns the file with the password of p.Alertmanager, or "", and the address to use. That has 127.0.0.1 for localhost,
// because another user could listen on the same port of ::1, and would get the password.
func (p Client) localLogin() (file, address string) {
	u, err := url.Parse(withScheme(p.Alertmanager))
	if err != nil || u.User != nil {
		return "", p.Alertmanager
	}
	if u.Hostname() == "localhost" {
		u.Host = net.JoinHostPort("127.0.0.1", u.Port())
	}

	file = p.PasswordFiles[u.Host]
	if _, err := os.Stat(file); err != nil {
		return "", p.Alertmanager
	}
	return file, u.String()
}

// logIn adds the login to a request. s can be nil.
func (s PasswordSource) logIn(request *http.Request) error {
	if s == nil {
		return nil
	}
	password, err := s(request.Context())
	if err != nil {
		return fmt.Errorf("read the password of Alertmanager: %w", err)
	}
	if password != "" {
		request.SetBasicAuth(secure.PagerUser, password)
	}
	return nil
}
