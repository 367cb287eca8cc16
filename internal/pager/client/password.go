package client

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"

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
func (p Pager) WithLocalLogins() Pager {
	p.PasswordFiles = map[string]string{strconv.Itoa(pager.AlertmanagerPort): pager.PasswordFile, "9093": pager.ConnectPasswordFile}
	return p
}

// alertmanagerPassword sends no password of this machine to another one, and leaves an address with its own login as it is.
func (p Pager) alertmanagerPassword() PasswordSource {
	u, err := url.Parse(withScheme(p.Alertmanager))
	if err != nil || u.User != nil || p.PasswordFiles[u.Port()] == "" {
		return p.Password
	}
	if host := u.Hostname(); host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return p.Password
	}
	return func(context.Context) (string, error) { return ReadPassword(p.PasswordFiles[u.Port()]) }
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
