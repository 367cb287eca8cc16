package pbs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/plaintext"
)

const (
	connectTimeout = 10 * time.Second
	// requestTimeout is long enough for hard disks that sleep, or that a garbage collection keeps busy.
	requestTimeout = 2 * time.Minute
	// maxAnswer limits the list of one guest, in bytes. A backup takes about 600.
	maxAnswer = 16 << 20

	auditRight = "Datastore.Audit"
)

// A DialFunc connects to a server. With nil, the connection is direct.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// A Client reads the backups of one storage. It uses no proxy, and follows no redirect.
type Client struct {
	storage Storage
	token   Token
	http    *http.Transport
}

// NewClient returns the client of a storage, with the token of its server. It returns nil if that server has none.
func NewClient(s Storage, tokens Tokens, dial DialFunc) *Client {
	token, exists := tokens[s.Server]
	if !exists {
		return nil
	}
	if dial == nil {
		dial = (&net.Dialer{Timeout: connectTimeout}).DialContext
	}

	return &Client{storage: s, token: token, http: &http.Transport{
		DialContext: dial,
		TLSClientConfig: &tls.Config{
			MinVersion:         tls.VersionTLS12,
			InsecureSkipVerify: true, // VerifyConnection checks the certificate instead, in each handshake
			VerifyConnection:   s.verifyCertificate,
		},
		TLSHandshakeTimeout:    connectTimeout,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true,
	}}
}

// Close closes the connection.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// verifyCertificate accepts what Proxmox VE accepts: the fingerprint of the storage, or a certificate of the system's CAs for the host.
func (s Storage) verifyCertificate(state tls.ConnectionState) error {
	pinErr := errors.New("the storage has no valid fingerprint")
	if pin, err := pve.ParseFingerprint(s.Fingerprint); err == nil {
		if pinErr = pve.CheckPin(state, pin); pinErr == nil {
			return nil
		}
	}

	host, _ := s.Server.hostAndPort()
	options := x509.VerifyOptions{DNSName: host, Intermediates: x509.NewCertPool()}
	for _, c := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(c)
	}
	if _, err := state.PeerCertificates[0].Verify(options); err != nil {
		return &Error{Untrusted, fmt.Sprintf("the token was not sent to %s: %v (%v)", s.Server, pinErr, err)}
	}
	return nil
}

// Check tests that the token sees all backups of the storage, and that the datastore works. It returns the rights that the token has there
// besides auditing. A list alone would not show this: with only Datastore.Backup, it silently lacks the backups of other owners.
func (c *Client) Check(ctx context.Context) (otherRights []string, _ error) {
	path := c.storage.ACLPath()
	byPath, err := get[map[string]map[string]bool](ctx, c, "/access/permissions", url.Values{"path": {path}})
	if err != nil {
		return nil, err
	}
	if _, mayAudit := byPath[path][auditRight]; !mayAudit { // the value only says whether the right propagates
		return nil, &Error{Forbidden, "the token " + c.token.ID + " lacks " + auditRight + " on " + path}
	}

	for _, right := range slices.Sorted(maps.Keys(byPath[path])) {
		if !strings.HasSuffix(right, ".Audit") {
			otherRights = append(otherRights, plaintext.Line(right))
		}
	}
	const noGuest = 0
	_, err = c.list(ctx, noGuest)
	return otherRights, err
}

// list returns the backups that have a VMID as their ID, of all types and in no order. It is empty if the namespace does not exist.
func (c *Client) list(ctx context.Context, vmid int) ([]snapshot, error) {
	query := url.Values{"backup-id": {strconv.Itoa(vmid)}}
	if c.storage.Namespace != "" {
		query.Set("ns", c.storage.Namespace)
	}

	all, err := get[[]snapshot](ctx, c, "/admin/datastore/"+url.PathEscape(c.storage.Datastore)+"/snapshots", query)
	isWrong := func(s snapshot) bool { return s.Type == "" || s.Time <= 0 || s.ID != query.Get("backup-id") }
	if slices.ContainsFunc(all, isWrong) {
		return nil, &Error{Malformed, string(c.storage.Server) + " lists a backup without a type or a time, or of another guest"}
	}
	return all, err
}

// get returns the field data of an answer.
func get[T any](ctx context.Context, c *Client, path string, query url.Values) (none T, _ error) {
	body, err := c.send(ctx, path+"?"+query.Encode())
	if err != nil {
		return none, err
	}

	var answer struct {
		Data *T `json:"data"`
	}
	if json.Unmarshal(body, &answer) != nil || answer.Data == nil {
		return none, &Error{Malformed, "the answer of " + string(c.storage.Server) + " to " + path + " is not that of a Proxmox Backup Server"}
	}
	return *answer.Data, nil
}

func (c *Client) send(ctx context.Context, path string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	address := net.JoinHostPort(c.storage.Server.hostAndPort())
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/api2/json"+path, nil)
	if err != nil {
		return nil, c.networkError(ctx, err)
	}
	request.Header.Set("Authorization", "PBSAPIToken="+c.token.ID+":"+c.token.Secret.Reveal())

	response, err := c.http.RoundTrip(request)
	if err != nil {
		return nil, c.networkError(ctx, err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, c.networkError(ctx, err)
	case response.StatusCode != http.StatusOK:
		return nil, c.refusal(response.StatusCode, string(body))
	case len(body) > maxAnswer:
		return nil, &Error{TooLarge, fmt.Sprintf("the answer of %s to %s is larger than %d MiB", c.storage.Server, path, maxAnswer>>20)}
	}
	return body, nil
}

func (c *Client) networkError(ctx context.Context, err error) error {
	if own, is := errors.AsType[*Error](err); is {
		return own
	}
	kind := Unreachable
	if ctx.Err() != nil {
		kind = Timeout
	}
	return &Error{kind, string(c.storage.Server) + " does not answer: " + c.clean(err.Error())}
}

// refusal returns the error for a status other than 200. The server sends its reason as plain text.
func (c *Client) refusal(status int, body string) error {
	text := fmt.Sprintf("%s answers %d: %s", c.storage.Server, status, c.clean(body))
	switch status {
	case http.StatusUnauthorized:
		return &Error{Unauthorized, string(c.storage.Server) + " refuses the token " + c.token.ID}
	case http.StatusForbidden:
		return &Error{Forbidden, text}
	}
	return &Error{ServerError, text}
}

// clean returns a text of the server as one short line without the secret.
func (c *Client) clean(text string) string {
	text = strings.ReplaceAll(text, c.token.Secret.Reveal(), c.token.Secret.String())
	return plaintext.Line(fmt.Sprintf("%.300s", strings.TrimSpace(text)))
}
