package pve

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"time"
)

// The defaults of a Config.
const (
	DefaultTimeout  = 10 * time.Second
	DefaultMaxReply = 32 << 20 // bytes; 2,000 guests on 20 nodes are under 1 MiB
	DefaultPort     = "8006"
)

// A Config says how a Client reaches the API of a cluster and logs in.
type Config struct {
	// Endpoints are nodes of one cluster, the preferred one first: https://HOST[:PORT], HOST:PORT or HOST.
	Endpoints []string
	Auth      Auth
	TLS       TLSConfig

	// Dial connects to an endpoint. With nil, the connection is direct.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// ReadOnly states that no reply is written back. The secret of the token is then masked in successful replies too, not only in errors.
	ReadOnly bool

	Timeout  time.Duration    // of a request whose context has no earlier deadline; 0 means DefaultTimeout
	MaxReply int64            // bytes; 0 means DefaultMaxReply
	Log      *slog.Logger     // nil means no log
	Now      func() time.Time // nil means time.Now
}

// Auth is an API token, or a user with a password. A token needs no login and can have fewer privileges than its user.
type Auth struct {
	TokenID     string // USER@REALM!NAME
	TokenSecret Secret
	// ReadToken is called for each request, and returns the token as ID=SECRET. Set it instead of TokenID and TokenSecret if this process
	// has to get the token from another one.
	ReadToken func(context.Context) (string, error)

	User     string // USER@REALM
	Password Secret
	// Ticket returns a ticket of User, with which the client logs in if there is no password, or if User needs a second factor.
	Ticket func(ctx context.Context) (Secret, error)
	// SecondFactor is the advice in the error if User needs a second factor. The default advice is to use an API token.
	SecondFactor string
}

// TLSConfig says which certificates are trusted. The zero value trusts the CAs of the system.
type TLSConfig struct {
	// ReadTrusted is called for each new connection, so that certificates can appear or change later.
	ReadTrusted func(context.Context) (Trusted, error)
	// Fingerprints are the SHA-256 sums of further certificates that are trusted, whatever names and dates they have.
	Fingerprints [][32]byte
	// Verify replaces all other checks of a certificate.
	Verify func(tls.ConnectionState) error
	// Insecure accepts any certificate, and endpoints with http://. Then anybody between the machines can read the token.
	Insecure bool
}

// Trusted are certificates in PEM format.
type Trusted struct {
	CAs []byte // empty: the CAs of the system
	// Servers are certificates of servers that are trusted without a CA, whatever names and dates they have.
	Servers []byte
}

// Read returns t itself, so that fixed certificates can be used as TLSConfig.ReadTrusted.
func (t Trusted) Read(context.Context) (Trusted, error) { return t, nil }

// apiPrefix precedes every path of the API in a URL.
const apiPrefix = "/api2/json"

// withScheme returns an endpoint in the form of a URL.
func withScheme(endpoint string) string {
	if strings.Contains(endpoint, "://") {
		return endpoint
	}
	if ip := net.ParseIP(endpoint); ip != nil && ip.To4() == nil {
		return "https://[" + endpoint + "]" // a bare IPv6 address
	}
	return "https://" + endpoint
}

// HasPort reports whether an endpoint names its port. If not, it has DefaultPort.
func HasPort(endpoint string) bool {
	u, err := url.Parse(withScheme(endpoint))
	return err == nil && u.Port() != ""
}

// IsEndpoint reports whether a text is valid as an endpoint with TLS.
func IsEndpoint(text string) bool {
	_, err := parseEndpoint(text, false)
	return err == nil
}

// parseEndpoint returns the URL of an endpoint without apiPrefix.
func parseEndpoint(s string, insecure bool) (*url.URL, error) {
	s = withScheme(s)
	u, err := url.Parse(s)
	if err != nil {
		// The error of net/url is not passed on, because it quotes the URL, which may contain a password.
		return nil, errors.New("endpoint: not a URL: write https://HOST:PORT")
	}

	path := strings.TrimSuffix(u.Path, "/")
	isAllowedHTTP := u.Scheme == "http" && insecure
	switch {
	case u.User != nil:
		return nil, errors.New("endpoint: the URL must not contain a user or a password")
	case u.Hostname() == "", u.RawQuery != "", u.Fragment != "", path != "" && path != apiPrefix:
		return nil, fmt.Errorf("endpoint %q: write only https://HOST:PORT", s)
	case u.Scheme != "https" && !isAllowedHTTP:
		return nil, fmt.Errorf("endpoint %q: the scheme must be https", s)
	}

	return &url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), DefaultPort))}, nil
}

// ParseFingerprint reads a SHA-256 fingerprint: AA:BB:… or hex digits.
func ParseFingerprint(s string) (fp [32]byte, err error) {
	s = strings.ReplaceAll(strings.TrimPrefix(strings.ToUpper(strings.TrimSpace(s)), "SHA256:"), ":", "")
	b, err := hex.DecodeString(s)
	if err != nil || len(b) != len(fp) {
		return fp, fmt.Errorf("fingerprint %.100q: not a SHA-256 fingerprint: copy it from `pvenode cert info`", s)
	}
	return [32]byte(b), nil
}

// check returns an error if a is neither a complete token nor a complete login of a user.
func (a Auth) check() error {
	isFullTokenID := strings.Contains(a.TokenID, "!") && strings.Contains(a.TokenID, "@")
	switch {
	case a.ReadToken != nil:
		return nil
	case a.TokenID == "" && a.User == "":
		return errors.New("login: no token and no user given: set one of them")
	case a.TokenID != "" && !isFullTokenID:
		return fmt.Errorf("login: the token ID %q is not valid: write USER@REALM!NAME", a.TokenID)
	case a.TokenID != "" && a.TokenSecret.Reveal() == "":
		return fmt.Errorf("login: no secret given for the token %s", a.TokenID)
	case a.User != "" && !strings.Contains(a.User, "@"):
		return fmt.Errorf("login: the user %q is not valid: write USER@REALM", a.User)
	case a.User != "" && a.Password.Reveal() == "" && a.Ticket == nil:
		return fmt.Errorf("login: no password given for the user %s", a.User)
	case strings.ContainsAny(a.TokenID+a.TokenSecret.Reveal(), "\r\n\x00"):
		return errors.New("login: the token ID or the secret contains a line break: remove it")
	}
	return nil
}
