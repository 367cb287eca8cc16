package client

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/quorate/quorate/internal/secure"
)

// A PasswordSource returns the password of a pager's Alertmanager and relay, or "" if they have none.
type PasswordSource func(context.Context) (string, error)

// ReadPassword reads a pager's password from a file. The result is "" if the file does not exist.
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

// logIn adds the login to a request. s can be nil.
func (s PasswordSource) logIn(request *http.Request) error {
	if s == nil {
		return nil
	}
	password, err := s(request.Context())
	if err != nil {
		return fmt.Errorf("read the password of the pager: %w", err)
	}
	if password != "" {
		request.SetBasicAuth(secure.PagerUser, password)
	}
	return nil
}
