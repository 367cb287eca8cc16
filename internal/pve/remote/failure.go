package remote

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// A Failure says why a URL cannot be used, and what to do.
type Failure struct {
	Address string // host:port
	Cause   string
	Repair  string

	client *pve.Client
	err    error
}

func (f *Failure) Error() string { return f.Address + ": " + f.Cause + "; " + f.Repair }

func (f *Failure) Unwrap() error { return f.err }

// explain converts the error of a request to a Failure. The advice of a pve.Error is for a program on a node.
func explain(ctx context.Context, client *pve.Client, err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}

	f := &Failure{Address: client.Address(), Cause: err.Error(), client: client, err: err}
	f.Repair = "check that this is the address of a node's web interface, and run `systemctl status pveproxy pvedaemon pve-cluster` there"
	request, ok := errors.AsType[*pve.Error](err)
	if !ok {
		return f
	}
	f.Cause = request.Text

	token, tokenErr := client.TokenID(context.WithoutCancel(ctx))
	user, _, _ := strings.Cut(token, "!")
	untrusted, isUntrusted := errors.AsType[*pve.UntrustedError](err)
	switch {
	case tokenErr != nil:
		f.Repair = "correct the file of --pve.token-file"
	case isUntrusted:
		f.Cause = "its certificate is not trusted: " + untrusted.Err.Error()
		f.Repair = "if `pvenode cert info` on the node shows this fingerprint, add --pve.fingerprint=" + untrusted.Fingerprint +
			" (or set --pve.ca-file to a copy of /etc/pve/pve-root-ca.pem, and use a name of the certificate in the URL)"
	case request.Kind == pve.TLS:
		f.Repair = "check the port in the URL, and the file of --pve.ca-file"
	case request.Kind == pve.Unauthorized:
		f.Cause = fmt.Sprintf("the token %s is rejected: its ID or secret is wrong, it has expired, or pve-cluster does not run there", token)
		f.Repair = fmt.Sprintf("on a node, check `pveum user token list %s`, or create a token: `pveum user token add %[1]s NAME --privsep 0`",
			shellquote.Word(user))
	case request.Kind == pve.Forbidden:
		f.Cause = lacksRights("Sys.Audit on /")
		f.Repair = fmt.Sprintf("on a node, run `pveum acl modify / --roles PVEAuditor --users %s --tokens %s`",
			shellquote.Word(user), shellquote.Word(token))
	case request.Kind == pve.Timeout:
		f.Cause = "no answer in time"
		fallthrough
	case request.Kind == pve.Dial:
		f.Repair = "check the address, that the node is on, and that the firewall allows this port"
	}
	return f
}

func lacksRights(privileges string) string {
	return "the token lacks " + privileges + " (with privsep, which is the default, both the user and the token need the role)"
}
