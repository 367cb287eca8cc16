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

// temporaryErrorTexts identify the API errors that disappear by themselves. Proxmox VE answers with HTTP 500 for permanent errors too, so
// only the text shows the difference. The comments name where each text comes from.
var temporaryErrorTexts = []string{
	"no quorum?", "no quorum!", // PVE::Cluster::check_cfs_quorum, cfs_lock
	"got lock request timeout",          // PVE::Cluster::cfs_lock
	"got lock timeout",                  // PVE::Tools::lock_file
	"can't lock file",                   // PVE::Tools::lock_file
	"error with cfs lock",               // PVE::Cluster::cfs_lock
	"file changed by other user",        // PVE::Tools::assert_if_modified
	"detected modified configuration",   // PVE::Tools::assert_if_modified
	"is locked (",                       // PVE::QemuConfig::check_lock: a backup or migration is running
	"ipcc_send_rec",                     // pmxcfs restarts
	"Transport endpoint is not connect", // /etc/pve is being mounted again
	"got timeout",                       // PVE::Tools::run_command
	"rados_connect failed",              // during an election of the Ceph monitors
	"unable to connect to the cluster",  // librados, during an election of the monitors
	"connect to cluster failed",
}

// Passing reports whether err is temporary, so that it may disappear by itself: a node that does not answer, a lost reply, a lock, no
// quorum. A server error for a GET request always counts as temporary, because repeating a read does no harm. Before repeating a write, the
// caller must read the state again, because the write may have been carried out.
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
	case e.Kind == pve.Unauthorized:
		// For some seconds after a node has joined a cluster, old workers of its API reject the writes of a valid login in this way.
		return strings.Contains(e.Text, "invalid csrf token")
	case e.Kind == pve.Server:
		gatewayErrors := []int{http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
		hasTemporaryText := slices.ContainsFunc(temporaryErrorTexts, func(text string) bool { return strings.Contains(e.Text, text) })
		return e.Method == http.MethodGet || slices.Contains(gatewayErrors, e.Status) || hasTemporaryText
	}
	return false
}

// Repeatable reports whether a provisioning step may be repeated after err, provided that the step has changed nothing yet. The error must
// be temporary (see Passing). If the API client has already retried the request itself, the result is false.
func Repeatable(err error) bool {
	e, isAPIError := errors.AsType[*pve.Error](err)
	repeatedByClient := isAPIError && e.Repeated
	return Passing(err) && !repeatedByClient
}

// Awaitable reports whether err may disappear by itself after a join, or after a change that restarts services. That is true for each
// temporary error (see Passing). It is also true for any failed read or login, because for a while the API can have an old certificate or
// lack a file.
func Awaitable(err error) bool {
	e, isAPIError := errors.AsType[*pve.Error](err)
	isRead := isAPIError && e.Method == http.MethodGet
	isLogin := isAPIError && e.Path == pve.TicketPath
	return Passing(err) || isRead || isLogin
}

// Unreachable reports whether err means that the connection to a node or the login has failed.
func Unreachable(err error) bool {
	hostIsUntrusted := isError[*HostKeyError](err) || isError[*UnknownHostsError](err)
	loginFailed := isError[*LoginError](err) || isError[*ShellError](err)
	if isError[*LostError](err) || isError[*OfflineError](err) || hostIsUntrusted || loginFailed {
		return true
	}
	e, ok := errors.AsType[*pve.Error](err)
	kinds := []pve.Kind{pve.Refused, pve.Dial, pve.TLS, pve.Timeout, pve.Unauthorized, pve.Forbidden, pve.NodeUnreachable}
	return ok && slices.Contains(kinds, e.Kind)
}

// isError reports whether err is or wraps an error of type T.
func isError[T error](err error) bool {
	_, ok := errors.AsType[T](err)
	return ok
}

// A LostError means that a connection to a node could not be made, or was lost.
type LostError struct {
	Node string
	What string
	Err  error
}

func (e *LostError) Error() string { return e.Node + ": " + e.What + ": " + e.Err.Error() }
func (e *LostError) Unwrap() error { return e.Err }

// A LoginError means that the SSH login has failed. Further attempts can make the server block this machine.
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
