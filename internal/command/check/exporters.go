package check

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/secure"
)

// Exporters reads the exporters of a cluster. The zero value has no login, and verifies no certificate.
type Exporters struct{ Login exporter.Login }

var errLogin = errors.New("login required")

// fetch reads a path from an exporter, and returns the exporter's certificate if it uses TLS. If the login has a CA, fetch uses only
// verified TLS. Without a CA, it tries HTTP first, and sends the password only to 127.0.0.1.
func (e Exporters) fetch(ctx context.Context, address, path string) (body string, cert *x509.Certificate, err error) {
	ctx, cancel := context.WithTimeout(ctx, exporterLimit)
	defer cancel()

	trust, err := e.Login.TLS()
	if err != nil {
		return "", nil, err
	}
	verified := e.Login.CA != nil
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: trust}}

	get := func(scheme string) (resp *http.Response, text string, err error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+address+path, nil)
		if err != nil {
			return nil, "", err
		}
		maySendPassword := verified || strings.HasPrefix(address, "127.0.0.1:")
		if e.Login.Password != "" && maySendPassword {
			req.SetBasicAuth(secure.PagerUser, e.Login.Password)
		}

		if resp, err = client.Do(req); err != nil {
			return nil, "", err
		}
		defer resp.Body.Close()
		b, err := io.ReadAll(io.LimitReader(resp.Body, 64<<20))
		return resp, string(b), err
	}

	scheme := "http://"
	if verified {
		scheme = "https://"
	}
	resp, text, err := get(scheme)
	if err == nil && resp.StatusCode == http.StatusBadRequest && strings.Contains(text, "HTTPS server") {
		// This is how a Go server with TLS answers a plain HTTP request.
		resp, text, err = get("https://")
	}
	if err != nil {
		return "", nil, err
	}

	if resp.TLS != nil {
		cert = resp.TLS.PeerCertificates[0]
	}
	switch {
	case resp.StatusCode == http.StatusOK:
		return text, cert, nil
	case resp.StatusCode == http.StatusUnauthorized && verified:
		return "", cert, errRefusedLogin
	case resp.StatusCode == http.StatusUnauthorized:
		return "", cert, errLogin
	}
	return "", cert, errors.New(resp.Status)
}

var errRefusedLogin = errors.New("the exporter refuses the login of the cluster")

// isUntrusted reports whether an exporter answers, but not with the certificate and the login of the cluster.
func isUntrusted(err error) bool {
	_, refused := errors.AsType[*tls.CertificateVerificationError](err)
	return refused || errors.Is(err, errRefusedLogin) || errors.Is(err, http.ErrSchemeMismatch)
}

// renewal returns the advice on how to renew the certificate of the exporter.
func (e Exporters) renewal() string {
	if e.Login.CA != nil {
		return "quorate setup"
	}
	return "renew the certificate in the file that is set in --web.config.file"
}
