package relay

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"

	"github.com/quorate/quorate/internal/secure"
)

// NewExporterClient returns a client that reads the exporters as the pager's Prometheus does. It reads both files for each request,
// and does without one that does not exist.
func NewExporterClient(passwordFile, caFile string) *http.Client {
	return &http.Client{
		Transport:     exporterLogin{passwordFile, caFile},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

type exporterLogin struct{ passwordFile, caFile string }

func (l exporterLogin) RoundTrip(request *http.Request) (*http.Response, error) {
	trust, err := l.trust()
	if err != nil {
		return nil, err
	}

	password, err := os.ReadFile(l.passwordFile)
	switch {
	case err == nil:
		request = request.Clone(request.Context())
		request.SetBasicAuth(secure.PagerUser, string(password))
	case !errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("read the password for the exporters: %w", err)
	}

	transport := &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}
	return transport.RoundTrip(request)
}

// trust verifies nothing without a CA. The user's own certificate is for the name of a node, and often from a CA that only the user knows.
func (l exporterLogin) trust() (*tls.Config, error) {
	ca, err := os.ReadFile(l.caFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &tls.Config{InsecureSkipVerify: true}, nil
	case err != nil:
		return nil, fmt.Errorf("read the CA of the exporters: %w", err)
	}
	return secure.ClientTLS(ca)
}
