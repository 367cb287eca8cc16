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

// NewExporterClient returns a client that connects to the exporters with the password and the CA that the pager's Prometheus uses. It reads
// both files again for each request. Either file may be missing.
func NewExporterClient(passwordFile, caFile string) *http.Client {
	return &http.Client{
		Transport:     exporterLogin{passwordFile, caFile},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// exporterLogin is an http.RoundTripper that adds the pager's login and TLS settings to each request.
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

// trust returns the TLS settings for the exporters. If there is no CA file, certificates are not verified. The exporters may then have the
// user's own certificates. These would fail verification: they name a host instead of the IP address, and often have an unknown CA.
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
