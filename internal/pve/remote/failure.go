package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// A Failure says why a URL cannot be used, and what to do.
type Failure struct {
	Address string // host:port
	Cause   string

	advice      advice
	certificate *refusedCertificate // nil unless that is the cause
	lacksToken  bool                // its file cannot be read, so no request was sent
	lacksCAs    bool                // the CA file cannot be used
	client      *pve.Client
	err         error
}

// Error leaves out the advice, because each collector logs its error. Cluster.Run logs the advice once.
func (f *Failure) Error() string { return failures{f}.Error() }

func (f *Failure) Unwrap() error { return f.err }

// Repair returns what to do.
func (f *Failure) Repair() string { return f.advice.String() }

// WithRepair is the text for the status page.
func (f *Failure) WithRepair() string { return failures{f}.WithRepair() }

// IsSilent reports whether the API at the URL does not answer, as when its node is off. An answer of a proxy in its place counts too.
func (f *Failure) IsSilent() bool {
	request, ok := errors.AsType[*pve.Error](f.err)
	if !ok || f.lacksToken {
		return false
	}

	switch request.Kind {
	case pve.Refused, pve.Dial, pve.Timeout, pve.Truncated, pve.NodeUnreachable:
		return true
	}
	return request.Status >= http.StatusBadGateway && request.Status <= http.StatusGatewayTimeout
}

func (f *Failure) fault() pve.AccessFault {
	_, isUntrusted := errors.AsType[*pve.UntrustedError](f)
	switch {
	case f.lacksToken:
		return pve.TokenUnreadable
	case pve.IsKind(f, pve.Unauthorized), pve.IsKind(f, pve.Forbidden):
		return pve.TokenRejected
	case isUntrusted, f.lacksCAs:
		return pve.CertificateUntrusted
	case f.IsSilent():
		return pve.NoAnswer
	}
	return pve.OtherAccessFault
}

// hasReply reports whether a server has answered, so its certificate was accepted.
func (f *Failure) hasReply() bool {
	request, ok := errors.AsType[*pve.Error](f.err)
	return !ok || request.Status != 0
}

// explain converts the error of a request to a Failure. The advice of a pve.Error is for a program on a node.
func explain(ctx context.Context, client *pve.Client, err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}

	f := &Failure{Address: client.Address(), Cause: err.Error(), client: client, err: err}
	f.advice = toDo("check that this is the address of a node's web interface, and run `systemctl status pveproxy pvedaemon pve-cluster` there")
	request, ok := errors.AsType[*pve.Error](err)
	if !ok {
		return f
	}
	f.Cause = request.Text

	token, tokenErr := client.TokenID(context.WithoutCancel(ctx))
	user, _, _ := strings.Cut(token, "!")
	switch {
	case tokenErr != nil:
		f.advice = toDo("correct the file of --pve.token-file")
		f.lacksToken = true
	case request.Kind == pve.TLS:
		f.advice = toDo("check the port in the URL, and the file of --pve.ca-file")
	case request.Kind == pve.Unauthorized:
		f.Cause = fmt.Sprintf("the token %s is rejected: its ID or secret is wrong, it has expired, or pve-cluster does not run there", token)
		f.advice = toDo(fmt.Sprintf("correct the token of the exporter; on a node, check `pveum user token list %s`, "+
			"or create a token: `pveum user token add %[1]s NAME --privsep 0` (under a token policy, see docs/reference/token-service.md)", shellquote.Word(user)))
	case request.Kind == pve.Forbidden:
		f.Cause = lacksRights("Sys.Audit on /")
		f.advice = toDo(fmt.Sprintf("on a node, run `pveum acl modify / --roles PVEAuditor --users %s --tokens %s`",
			shellquote.Word(user), shellquote.Word(token)))
	case isUnknownName(err):
		f.advice = toDo("check the name in the URL; if DNS does not have it, add it to /etc/hosts, or write the IP address, as `docker run` needs")
	case request.Kind == pve.Timeout:
		f.Cause = "no answer in time"
		fallthrough
	case request.Kind == pve.Dial:
		f.advice = toDo("check the address, that the node is on, and that the firewall allows this port")
	}
	return f
}

func isUnknownName(err error) bool {
	_, is := errors.AsType[*net.DNSError](err)
	return is
}

func lacksRights(privileges string) string {
	return "the token lacks " + privileges + " (with privsep, which is the default, both the user and the token need the role)"
}
