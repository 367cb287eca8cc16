// Package remote finds the pagers of a cluster, and connects a prom.Client to them through SSH.
package remote

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
)

// ProgramOf returns the path of the quorate program that runs the relay on a node, or "" if the node has no pager.
func ProgramOf(ctx context.Context, node nodes.Shell) (string, error) {
	unit, err := nodes.Read(ctx, node, pager.UnitDir+pager.RelayUnit)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	for line := range strings.Lines(unit) {
		if start, ok := strings.CutPrefix(line, "ExecStart="); ok {
			program, _, _ := strings.Cut(start, " ")
			return program, nil
		}
	}
	return "", err
}

// Shells gives a shell on each node of a cluster.
type Shells interface {
	Shell(node string) nodes.Shell
}

// tunnelDialer is implemented by those Shells that can forward TCP connections to a node.
type tunnelDialer interface {
	Dial(ctx context.Context, node, address string) (net.Conn, error)
}

// FindPager returns a client for the first of the named nodes that has a pager. The client connects through an SSH tunnel. The result is
// nil if no pager is found, or if shells cannot forward connections.
func FindPager(ctx context.Context, shells Shells, names ...string) *prom.Client {
	through, ok := shells.(tunnelDialer)
	if !ok {
		return nil
	}
	for _, node := range names {
		if program, err := ProgramOf(ctx, shells.Shell(node)); err != nil || program == "" {
			continue
		}
		found := tunnelTo(through, shells.Shell(node), node)
		return &found
	}
	return nil
}

func tunnelTo(through tunnelDialer, shell nodes.Shell, node string) prom.Client {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		return through.Dial(ctx, node, address)
	}
	p := prom.Local(&http.Transport{DialContext: dial, DisableKeepAlives: true})
	p.Password = passwordOn(shell)
	return p
}

// passwordOn reads the password of a node's pager.
func passwordOn(node nodes.Shell) prom.PasswordSource {
	return func(ctx context.Context) (string, error) {
		password, err := nodes.Read(ctx, node, pager.PasswordFile)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		return password, err
	}
}

// HistorySources returns a source for each named node that has a pager. A node that cannot be reached may have one too, so it is returned
// with its error.
func HistorySources(ctx context.Context, shells Shells, names ...string) []history.Source {
	through, ok := shells.(tunnelDialer)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	// The function never fails: the error of a node is stored in its Source.
	all, _ := parallel.Map(names, func(node string) (history.Source, error) {
		program, err := ProgramOf(ctx, shells.Shell(node))
		if err == nil && program == "" {
			return history.Source{}, nil
		}
		return history.Source{Node: node, Pager: tunnelTo(through, shells.Shell(node), node), Err: err}, nil
	})
	return slices.DeleteFunc(all, func(s history.Source) bool { return s.Node == "" })
}

// ReadOnly returns a client for the pager of a node. For each request, the client runs curl on that node. It supports only GET, and is
// slow. But it needs no tunnel, so it works even if sshd forbids forwarding.
func ReadOnly(node nodes.Shell) prom.Client {
	p := prom.Local(curlTransport{node})
	p.Password = passwordOn(node)
	p.Timeout = 10 * time.Second // curl's own time limit must expire first, because its error names the cause
	return p
}

// curlTransport is an http.RoundTripper that runs curl on a node.
type curlTransport struct{ node nodes.Shell }

func (c curlTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Body != nil {
		defer func() { _ = request.Body.Close() }()
	}
	if request.Method != http.MethodGet {
		return nil, errors.New("this way to the pager can only read")
	}
	get := nodes.Get(request.URL.String())
	if user, password, hasLogin := request.BasicAuth(); hasLogin {
		get = nodes.GetAs(user, password, request.URL.String())
	}
	body, err := nodes.Run(request.Context(), c.node, get)
	if failed, ok := errors.AsType[*nodes.CommandError](err); ok {
		return nil, errors.New(strings.TrimSpace(failed.Stderr)) // only stderr: the command line would contain the whole query
	}
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Status: "200 OK", Body: io.NopCloser(strings.NewReader(body))}, nil
}
