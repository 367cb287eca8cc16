package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
)

// A Kind is the reason why a request failed, in one word. It is the value of the label reason.
type Kind string

// The kinds of errors of the API.
const (
	Refused         Kind = "refused"          // nothing listens at the endpoint's port
	Dial            Kind = "dial"             // no connection: no such name, no route, …
	TLS             Kind = "tls"              // the certificate is not trusted
	Timeout         Kind = "timeout"          // no answer in time
	Unauthorized    Kind = "unauthorized"     // 401: token or ticket not accepted
	Forbidden       Kind = "forbidden"        // 403: a privilege is missing
	NoQuorum        Kind = "no_quorum"        // refused because the cluster has no quorum
	NodeUnreachable Kind = "node_unreachable" // 595, 596, 599: pveproxy cannot reach the requested node
	NotImplemented  Kind = "not_implemented"  // 501: this version has no such call
	Server          Kind = "server"           // any other 5xx
	Client4xx       Kind = "client"           // any other 4xx
	Truncated       Kind = "truncated"        // the reply ends too early
	Type            Kind = "type"             // the reply does not have the documented form
	TooLarge        Kind = "too_large"        // the reply exceeds Config.MaxReply
)

// Kinds returns all kinds of errors of the API, so that the counter of each kind can be exported before its first error.
func Kinds() []string {
	return []string{
		string(Refused), string(Dial), string(TLS), string(Timeout), string(Unauthorized), string(Forbidden), string(NoQuorum),
		string(NodeUnreachable), string(NotImplemented), string(Server), string(Client4xx), string(Truncated), string(Type), string(TooLarge),
	}
}

// An Error is a request that failed, or whose reply cannot be used.
type Error struct {
	Kind     Kind
	Status   int    // HTTP status, 0 without a reply
	Text     string // reason phrase and message of the server, or the cause
	Node     string // the node in the path, "" for a request about the cluster
	Endpoint string // host:port
	Method   string
	Path     string // without /api2/json and without the query

	Repeated bool // the client has repeated this read, and each attempt failed

	hint string // replaces the advice that hints has for Kind
	err  error
}

// hints has the advice that the text of an Error ends with.
var hints = map[Kind]string{
	Refused: "check `systemctl status pveproxy` on this node",
	TLS: "trust the cluster's CA /etc/pve/pve-root-ca.pem, or pin the SHA-256 fingerprint of the certificate; " +
		"if the CA was replaced, run `pvecm updatecerts --force` and restart pveproxy on this node",
	Unauthorized:    "check the ID, secret and expiry date of the token, or the user and password",
	Forbidden:       "grant the role PVEAuditor on / to the user and, with privilege separation, to its token",
	NoQuorum:        "the cluster accepts no writes until it has quorum again, see `pvecm status`",
	NodeUnreachable: "the node that answered cannot reach the requested node: check that it is online",
	NotMounted:      "check `systemctl status pve-cluster`",
	Access:          "run the command as root or in the group www-data",
}

func (e *Error) Error() string {
	var b strings.Builder
	if e.Endpoint != "" {
		fmt.Fprintf(&b, "%s: ", e.Endpoint)
	}
	fmt.Fprintf(&b, "%s %s: ", e.Method, e.Path)
	if e.Status != 0 {
		fmt.Fprintf(&b, "HTTP %d ", e.Status)
	}
	b.WriteString(e.Text)
	hint := cmp.Or(e.hint, hints[e.Kind])
	if e.Kind == Forbidden && !IsRead(e.Method) {
		hint = "give the user this privilege on this path; only root@pam can create a cluster, join one and create OSDs"
	}
	if hint != "" {
		fmt.Fprintf(&b, " (%s)", hint)
	}
	return b.String()
}

func (e *Error) Unwrap() error { return e.err }

// Reason returns the Kind, for the label reason of the error counters.
func (e *Error) Reason() string { return string(e.Kind) }

// isFromWorkingAPI returns whether the error shows that the API itself works: it has answered, and has accepted the login.
func (e *Error) isFromWorkingAPI() bool {
	switch e.Kind {
	case Forbidden, NoQuorum, NotImplemented, Server, Client4xx:
		return !e.isGatewayError()
	case NodeUnreachable:
		return e.Node != "" // the request was for one node, so only that node may have failed
	}
	return false
}

// isTransient returns whether the same request may succeed a moment later. While its workers restart, pveproxy drops connections, or
// answers 502 to 504 or "500 partial read". The status 596 is not transient: it means that all workers are busy, and a repeated request
// would add to their load.
func (e *Error) isTransient() bool {
	isPartialRead := e.Status == 500 && strings.Contains(e.Text, "partial read")
	closedBeforeReply := e.Kind == Truncated && e.Status == 0
	closedWhileConnecting := e.Kind == Dial && connectionClosed(e.err)
	return e.isGatewayError() || isPartialRead || closedBeforeReply || closedWhileConnecting
}

// isGatewayError reports whether the HTTP status is Bad Gateway, Service Unavailable or Gateway Timeout.
func (e *Error) isGatewayError() bool { return e.Status == 502 || e.Status == 503 || e.Status == 504 }

// mayWorkElsewhere returns whether another endpoint may answer the request that has failed with e.
func (e *Error) mayWorkElsewhere() bool {
	switch e.Kind {
	case Refused, Dial, TLS, Timeout, Truncated, NodeUnreachable:
		return true
	}
	return e.isTransient()
}

// IsKind reports whether err is or wraps an *Error of kind k.
func IsKind(err error, k Kind) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Kind == k
}

// statusKind returns the Kind of an error reply by its HTTP status and its text. The texts about quorum are those of pve-cluster: "cluster
// not ready - no quorum?" and "cfs-lock 'file-…' error: no quorum!".
func statusKind(status int, text string) Kind {
	saysNoQuorum := strings.Contains(text, "no quorum?") || strings.Contains(text, "no quorum!")
	switch {
	case status < 400:
		return Type // a redirection
	case status == 401:
		return Unauthorized
	case status == 403:
		return Forbidden
	case status == 595, status == 596, status == 599:
		return NodeUnreachable
	case status == 501:
		return NotImplemented
	case status == 500 && saysNoQuorum:
		return NoQuorum
	case status >= 500:
		return Server
	}
	return Client4xx
}

// networkKind returns the Kind of an error of the connection, for which there is no HTTP status.
func networkKind(err error) Kind {
	var (
		handshake *handshakeError
		network   net.Error
		op        *net.OpError
	)
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled), errors.As(err, &network) && network.Timeout():
		return Timeout
	case errors.Is(err, syscall.ECONNREFUSED):
		return Refused
	case errors.As(err, &op) && op.Op == "dial":
		return Dial
	case errors.As(err, &handshake) && !connectionClosed(err): // a closed connection means a restart of pveproxy, not a bad certificate
		return TLS
	case handshake == nil && connectionClosed(err):
		return Truncated
	}
	return Dial
}

func connectionClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// nodeOf returns NODE of a path /nodes/NODE/….
func nodeOf(path string) string {
	rest, ok := strings.CutPrefix(path, "/nodes/")
	if !ok {
		return ""
	}
	node, _, _ := strings.Cut(rest, "/")
	return node
}

var errNoData = errors.New("the reply contains no data")

// requestError converts an error of the transport, of a context or of encoding/json to an *Error about a request. nil stays nil.
func requestError(method, path string, err error) error {
	if err == nil {
		return nil
	}

	var (
		e        *Error
		syntax   *json.SyntaxError
		mistyped *json.UnmarshalTypeError
	)
	if errors.As(err, &e) && e.Path != "" {
		return e // the transport has made a complete Error; drop the wrapper of net/http
	}

	path, _, _ = strings.Cut(path, "?")
	made := &Error{Kind: Type, Text: err.Error(), Method: method, Path: path, Node: nodeOf(path), err: err}
	switch {
	case e != nil:
		made.Kind = e.Kind
		made.Text = e.Text
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		made.Kind = Timeout
	case errors.As(err, &syntax) && strings.HasPrefix(syntax.Error(), "unexpected end"):
		made.Kind = Truncated
		made.Text = fmt.Sprintf("the reply ends after %d bytes in the middle of its JSON", syntax.Offset)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		made.Kind = Truncated
		made.Text = "the reply ends in the middle of its JSON"
	case errors.As(err, &syntax):
		made.Text = "the reply is not JSON: " + syntax.Error()
	case errors.As(err, &mistyped):
		made.Text = fmt.Sprintf("field %q contains a %s", mistyped.Field, mistyped.Value)
	}
	return made
}

// refusal converts a reply with an HTTP status of 300 or more to an Error.
func (t *transport) refusal(r request, endpoint *url.URL, res *http.Response) *Error {
	body, _ := io.ReadAll(io.LimitReader(res.Body, 64<<10)) // if the body cannot be read, the status line is enough
	text := refusalText(res.Status, body, func(text string) string { return t.auth.redact(text, r.credential) })
	if res.StatusCode < 400 {
		text = "the server redirects: check that the address is a Proxmox VE API"
	}
	return t.failure(r, endpoint, statusKind(res.StatusCode, text), text, nil)
}

// refusalText returns an error reply as one line: the reason phrase of the HTTP status, and from the body the message and the parameters
// that the API has rejected. It calls redact before it shortens the line, because the half of a secret would not be found.
func refusalText(status string, body []byte, redact func(string) string) string {
	_, reason, _ := strings.Cut(status, " ")
	var reply struct {
		Message string          `json:"message"`
		Errors  map[string]Text `json:"errors"`
	}
	_ = json.Unmarshal(body, &reply) // some error replies have no JSON body

	text := reason
	if strings.HasPrefix(reply.Message, reason) {
		text = reply.Message // the reason phrase is only the first line of the message
	} else {
		text += "; " + reply.Message
	}
	for _, name := range slices.Sorted(maps.Keys(reply.Errors)) {
		text += "; " + name + ": " + string(reply.Errors[name])
	}

	isControl := func(r rune) bool { return r < ' ' || r == 0x7f }
	lines := strings.FieldsFunc(strings.Trim(text, "; \n"), isControl)
	text = redact(strings.Join(lines, " "))
	return fmt.Sprintf("%.1000s", cmp.Or(text, "no reason given"))
}
