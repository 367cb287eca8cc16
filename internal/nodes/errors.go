package nodes

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// temporaryErrorTexts are texts of refusals that disappear by themselves. Proxmox VE answers permanent ones with HTTP 500 too, so only
// the text shows the difference. Each is followed by its source.
var temporaryErrorTexts = []string{
	"no quorum?", "no quorum!", // PVE::Cluster::check_cfs_quorum, cfs_lock
	"got lock request timeout",          // PVE::Cluster::cfs_lock
	"got lock timeout",                  // PVE::Tools::lock_file
	"can't lock file",                   // PVE::Tools::lock_file
	"error with cfs lock",               // PVE::Cluster::cfs_lock
	"file changed by other user",        // PVE::Tools::assert_if_modified
	"detected modified configuration",   // the same
	"is locked (",                       // PVE::QemuConfig::check_lock: a backup or migration is running
	"ipcc_send_rec",                     // pmxcfs restarts
	"Transport endpoint is not connect", // /etc/pve is being mounted again
	"got timeout",                       // PVE::Tools::run_command
	"rados_connect failed",              // monitors elect
	"unable to connect to the cluster",  // the same, by librados
	"connect to cluster failed",
}

// Passing returns whether err may disappear by itself: a node that does not answer, a lost reply, a lock, no quorum. Each
// read that failed on the server is one of them, because it can be repeated. Before a write is repeated, the state must be
// read again, because the write may have been carried out.
func Passing(err error) bool {
	e, ok := errors.AsType[*pve.Error](err)
	switch {
	case errors.Is(err, context.Canceled):
		return false
	case isError[*LostError](err), errors.Is(err, ErrNotMounted):
		return true
	case !ok:
		return false
	case slices.Contains([]pve.Kind{pve.Refused, pve.Dial, pve.Timeout, pve.Truncated, pve.NodeUnreachable, pve.NoQuorum}, e.Kind):
		return true
	case e.Kind == pve.Unauthorized: // for some seconds after a join, old workers of the API refuse the writes of a valid login
		return strings.Contains(e.Text, "invalid csrf token")
	case e.Kind == pve.Server:
		gatewayErrors := []int{http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
		hasTemporaryText := slices.ContainsFunc(temporaryErrorTexts, func(text string) bool { return strings.Contains(e.Text, text) })
		return e.Method == http.MethodGet || slices.Contains(gatewayErrors, e.Status) || hasTemporaryText
	}
	return false
}

// Repeatable returns whether a provisioning step may be repeated after err, if nothing was changed. The step does not repeat
// a read that the client has repeated already.
func Repeatable(err error) bool {
	e, isAPIError := errors.AsType[*pve.Error](err)
	repeatedByClient := isAPIError && e.Repeated
	return Passing(err) && !repeatedByClient
}

// Awaitable is Passing after a change that restarts services, or after a join. For a while, any read and any login can fail
// then, with an old certificate or because a file does not exist yet.
func Awaitable(err error) bool {
	e, isAPIError := errors.AsType[*pve.Error](err)
	isRead := isAPIError && e.Method == http.MethodGet
	isLogin := isAPIError && e.Path == pve.TicketPath
	return Passing(err) || isRead || isLogin
}

// Unreachable returns whether err means that there was no connection to a node, or no login.
func Unreachable(err error) bool {
	if isError[*LostError](err) || isError[*HostKeyError](err) || isError[*UnknownHostsError](err) || isError[*LoginError](err) || isError[*ShellError](err) {
		return true
	}
	e, ok := errors.AsType[*pve.Error](err)
	kinds := []pve.Kind{pve.Refused, pve.Dial, pve.TLS, pve.Timeout, pve.Unauthorized, pve.Forbidden, pve.NodeUnreachable}
	return ok && slices.Contains(kinds, e.Kind)
}

func isError[T error](err error) bool {
	_, ok := errors.AsType[T](err)
	return ok
}

// A LostError is a connection that could not be made or was lost.
type LostError struct {
	Node string
	What string
	Err  error
}

func (e *LostError) Error() string { return e.Node + ": " + e.What + ": " + e.Err.Error() }
func (e *LostError) Unwrap() error { return e.Err }

// A LoginError is a refused SSH login. Another attempt can block this machine.
type LoginError struct {
	Node, Addr string
	Err        error
}

func (e *LoginError) Error() string {
	return fmt.Sprintf("%s: cannot log in over SSH to %s: %v (use an SSH key, an ssh-agent, or a password in spec.access.ssh)", e.Node, e.Addr, e.Err)
}
func (e *LoginError) Unwrap() error { return e.Err }

// A ShellError means that the login shell of a node did not run a command.
type ShellError struct{ Node, Text string }

func (e *ShellError) Error() string {
	return fmt.Sprintf("%s: the login shell did not run the command, but printed %q; check its start files, such as /root/.bashrc, and `command=` in /root/.ssh/authorized_keys on this node", e.Node, e.Text)
}
