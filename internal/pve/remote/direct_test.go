package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptrace"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// simulateChecked returns three nodes, and a Cluster that has checked all URLs and has chosen pve1.
func simulateChecked(t *testing.T) (*pvesim.Cluster, *Cluster) {
	t.Helper()
	sim, c := simulate(t, 3)
	c.Views()
	c.last = Choice{View: c.readView(0)}
	c.lastAt = time.Now().Add(time.Hour) // so that the choice lasts
	return sim, c
}

// eachWay runs a test with each method that sends a request.
func eachWay(t *testing.T, test func(t *testing.T, get func(*Cluster, string) error)) {
	for name, get := range map[string]func(*Cluster, string) error{
		"Do":      func(c *Cluster, path string) error { return c.Do(t.Context(), "GET", path, nil, nil) },
		"GetOnce": func(c *Cluster, path string) error { return c.GetOnce(t.Context(), path, nil) },
		"Reply":   func(c *Cluster, path string) error { _, err := c.Reply(t.Context(), path); return err },
	} {
		t.Run(name, func(t *testing.T) { test(t, get) })
	}
}

// receivers returns the nodes that have received a path.
func receivers(sim *pvesim.Cluster, path string) string {
	var nodes []int
	for _, call := range sim.Calls() {
		if call.Path == path {
			nodes = append(nodes, call.Node)
		}
	}
	return fmt.Sprint(nodes)
}

func TestARequestForANodeGoesToItsOwnURL(t *testing.T) {
	eachWay(t, func(t *testing.T, get func(*Cluster, string) error) {
		sim, c := simulateChecked(t)
		c.endpoints = c.endpoints[:2]

		for path, want := range map[string]string{"/version": "[1]", "/nodes/pve1/hosts": "[1]", "/nodes/pve2/hosts": "[2]", "/nodes/pve3/hosts": "[1]"} {
			if err := get(c, path); err != nil || receivers(sim, path) != want {
				t.Errorf("%s goes to %s, want %s: %v", path, receivers(sim, path), want, err)
			}
		}
	})
}

func TestNoRequestIsLostIfTheURLOfItsNodeHasStoppedWorking(t *testing.T) {
	for name, dial := range map[string]func(context.Context) error{
		"refused": func(context.Context) error { return &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED} },
		"dropped": func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		t.Run(name, func(t *testing.T) {
			eachWay(t, func(t *testing.T, get func(*Cluster, string) error) {
				sim, c := simulateChecked(t)
				broken, err := pve.New(pve.Config{
					Endpoints: []string{sim.Node(2).Addr()},
					Auth:      pve.Auth{TokenID: "monitor@pve!quorate", TokenSecret: pve.NewSecret("secret")},
					Dial:      func(ctx context.Context, _, _ string) (net.Conn, error) { return nil, dial(ctx) },
				})
				if err != nil {
					t.Fatal(err)
				}
				defer broken.Close()
				c.endpoints[1].client = broken

				const path = "/nodes/pve2/hosts"
				if err := get(c, path); err != nil || receivers(sim, path) != "[1]" {
					t.Errorf("the request goes to %s: %v", receivers(sim, path), err)
				}
			})
		})
	}
}

// The request may block a worker of pvedaemon.
func TestARequestThatHasReachedItsNodeIsNotForwardedToo(t *testing.T) {
	const path = "/nodes/pve2/hosts"
	sim, c := simulateChecked(t)
	sim.Inject(pvesim.Rule{Node: 2, Path: path, LoseReply: true})

	if err := c.GetOnce(t.Context(), path, nil); !errors.Is(err, pve.ErrMayStillRun) || receivers(sim, path) != "[2]" {
		t.Errorf("the request goes to %s: %v", receivers(sim, path), err)
	}

	_ = c.GetOnce(t.Context(), path, nil) // only its way counts
	c.readView(1)
	_ = c.GetOnce(t.Context(), path, nil)
	if got := receivers(sim, path); got != "[2 1 2]" {
		t.Errorf("the requests go to %s; want the second, before the next check of the URL, to be forwarded", got)
	}

	c.endpoints[1].url.lostAt = time.Now().Add(-time.Minute)
	_ = c.GetOnce(t.Context(), path, nil)
	if got := receivers(sim, path); got != "[2 1 2 2]" {
		t.Errorf("the requests go to %s; want the URL to be used again after a minute", got)
	}
}

// On a busy machine, net/http can find the connection and the end of the context ready at once, and take the connection.
func TestAConnectionThatComesTooLateGetsNoRequest(t *testing.T) {
	_, c := simulateChecked(t)
	conn, server := net.Pipe()
	defer conn.Close()
	go io.Copy(io.Discard, server)

	var writeErr error
	wasSent, _ := c.sendDirectly(t.Context(), "/nodes/pve2/hosts", func(ctx context.Context, _ *pve.Client) error {
		<-ctx.Done()
		httptrace.ContextClientTrace(ctx).GotConn(httptrace.GotConnInfo{Conn: conn})
		_, writeErr = io.WriteString(conn, "GET")
		return ctx.Err()
	})
	if wasSent || writeErr == nil {
		t.Errorf("the request counts as sent: %t; the error of its write is %v", wasSent, writeErr)
	}
}
