package qemu

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

func ignore(time.Duration) {}

// wants fails the test if err is of another kind. kind "" means no error.
func wants(t *testing.T, what string, err error, kind Kind) {
	t.Helper()
	if kind == "" && err == nil {
		return
	}
	if kind == "" || !errors.Is(err, kind) {
		t.Fatalf("%s: got %v, want kind %q", what, err, kind)
	}
}

// lateBy is the delay of answers that have to be too late.
const lateBy = 2 * time.Second

// limitsFor returns a short limit for the greeting if it has to be late. All others are long, because the machine may be busy.
func limitsFor(late Kind) Client {
	c := Client{greeting: time.Minute, replies: time.Minute, startup: -1}
	if late == ErrNoGreeting {
		c.greeting = 60 * time.Millisecond
	}
	return c
}

// queryError returns the error of a request.
func queryError(_ Sample, err error) error { return err }

func TestQuery(t *testing.T) {
	t.Parallel()
	f := newFake(t, 2, healthyQEMU)
	c := newClient(Client{greeting: time.Minute})
	before := time.Now()
	s, err := c.Query(t.Context(), f.path, false)
	if err != nil {
		t.Fatal(err)
	}
	if s.VMState != "running" || s.Migration.Status != "active" || s.Migration.RAM.Remaining != 4096 || s.At.Before(before) {
		t.Errorf("got %+v", s)
	}
	if age := time.Since(s.Started); age < 0 || age > time.Hour {
		t.Errorf("the socket was created at %s", s.Started)
	}
	f.stop()
	commands, served, early, unread := f.tally()
	if got := strings.Join(commands, " "); got != "qmp_capabilities query-migrate query-status" {
		t.Errorf("sent %q", got)
	}
	if served != 1 || early != 0 || unread != 0 {
		t.Errorf("%d connections, %d bytes before the greeting, %d closed with a reply owed", served, early, unread)
	}
}

// slowly sends s in packets of one byte.
func (c *fakeClient) slowly(s string) {
	for i := range len(s) {
		c.Write([]byte{s[i]})
	}
}

func TestQueryWithUnusualMonitors(t *testing.T) {
	t.Parallel()
	const foreign = `{"return": {"status": "failed"}, "id": "quorate-other-1"}`
	// instead returns a healthy QEMU in which f answers query-migrate.
	instead := func(f func(c *fakeClient, id string)) func(*fakeClient) {
		return func(c *fakeClient) {
			c.greet()
			c.obey(func(name, id string) bool {
				if name == "query-migrate" {
					f(c, id)
					return true
				}
				return false
			})
		}
	}
	long := strings.Repeat("x", 200_000)
	for name, tc := range map[string]struct {
		serve func(*fakeClient)
		want  Kind // "" is success
		says  string
	}{
		"greeting that comes byte by byte": {serve: func(c *fakeClient) {
			c.early()
			c.slowly(greeting + "\r\n")
			c.obey(nil)
		}},
		"replies that come byte by byte": {serve: instead(func(c *fakeClient, id string) {
			c.slowly(`{"return": {"status": "active"}, "id": ` + id + "}\n")
			c.owed--
		})},
		"events between all lines": {serve: func(c *fakeClient) {
			c.early()
			c.send(event)
			c.send(greeting)
			c.obey(func(name, id string) bool {
				c.send(event)
				// In one write: an event that comes after the client's last read would count as a reply that it has left unread.
				c.send(`{"return": ` + answers[name] + `, "id": ` + id + "}\r\n" + event)
				c.owed--
				return true
			})
		}},
		"greeting, event and more in one packet": {serve: func(c *fakeClient) {
			c.early()
			c.send(event + "\r\n" + greeting + "\r\n\r\n" + event)
			c.obey(nil)
		}},
		"stale replies before the greeting": {serve: func(c *fakeClient) {
			c.early()
			c.send(foreign)
			c.send(`{"return": {}}`)
			c.send(greeting)
			c.obey(nil)
		}},
		"replies to others, with and without id, before ours": {serve: instead(func(c *fakeClient, id string) {
			c.send(foreign)
			c.send(`{"return": {"status": "failed"}}`)
			c.send(`{"error": {"class": "GenericError", "desc": "not ours"}}`)
			c.send(`{"return": {"status": "failed"}, "id": 7}`)
			c.send(`{"return": {"status": "failed"}, "id": {"id": ` + id + `}}`)
			c.reply(id, `{"status": "active"}`)
		})},
		"reply to somebody else after ours": {serve: instead(func(c *fakeClient, id string) {
			c.reply(id, `{"status": "active"}`)
			c.send(foreign)
		})},
		"event of 200 kB": {serve: instead(func(c *fakeClient, id string) {
			c.send(`{"event": "BIG", "data": {"x": "` + long + `"}}`)
			c.reply(id, `{"status": "active"}`)
		})},
		"reply of 200 kB": {serve: instead(func(c *fakeClient, id string) {
			c.reply(id, `{"status": "active", "error-desc": "`+long+`"}`)
		})},
		"reply of almost 1 MiB": {serve: instead(func(c *fakeClient, id string) {
			c.reply(id, `{"status": "active", "x": "`+strings.Repeat("y", 1<<20-200)+`"}`)
		})},
		"fields that are not known": {serve: instead(func(c *fakeClient, id string) {
			c.reply(id, `{"status": "active", "new-in-12": [{}]}`)
		})},
		"status that is no text": {want: ErrAnswer, says: "status", serve: instead(func(c *fakeClient, id string) {
			c.reply(id, `{"status": 5}`)
		})},
		"result that is no object": {want: ErrAnswer, serve: instead(func(c *fakeClient, id string) {
			c.reply(id, `[]`)
		})},
		"error reply": {want: ErrCommand, says: "no such command", serve: instead(func(c *fakeClient, id string) {
			c.send(`{"error": {"class": "CommandNotFound", "desc": "no such command"}, "id": ` + id + `}`)
			c.owed--
		})},
		"handshake refused": {want: ErrCommand, says: "negotiation", serve: func(c *fakeClient) {
			c.greet()
			c.obey(func(_, id string) bool {
				c.send(`{"error": {"class": "CommandNotFound", "desc": "negotiation"}, "id": ` + id + `}`)
				c.owed--
				return true
			})
		}},
		"garbage instead of a greeting": {want: ErrAnswer, says: "invalid character 'S'", serve: func(c *fakeClient) {
			c.early()
			c.send("SSH-2.0-OpenSSH_9.2p1")
			c.obey(nil)
		}},
		"garbage instead of a reply": {want: ErrAnswer, says: "invalid character", serve: instead(func(c *fakeClient, _ string) {
			c.send("\x00\xff\x13garbage")
			c.owed--
		})},
		"greeting never comes": {want: ErrNoGreeting, serve: func(c *fakeClient) {
			c.obey(nil)
		}},
		"closed before the greeting": {want: ErrLost, serve: func(*fakeClient) {}},
		"closed after the greeting":  {want: ErrLost, serve: func(c *fakeClient) { c.greet() }},
		"closed instead of a reply":  {want: ErrLost, serve: func(c *fakeClient) { c.greet(); c.command(); c.owed = 0 }},
		"closed in the middle of a reply": {want: ErrLost, serve: func(c *fakeClient) {
			c.greet()
			_, id := c.command()
			c.Write([]byte(`{"return": {}, "id": ` + id))
			c.owed = 0
		}},
		"reply that comes late": {serve: instead(func(c *fakeClient, id string) {
			time.Sleep(lateBy)
			c.send(event)
			c.reply(id, `{"status": "active"}`)
		})},
		"reply of which the end comes late": {serve: instead(func(c *fakeClient, id string) {
			c.Write([]byte(`{"return": {"status": "act`))
			time.Sleep(lateBy)
			if _, err := c.Write([]byte(`ive"}, "id": ` + id + "}\r\n")); err == nil {
				c.owed--
			}
		})},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFake(t, 2, tc.serve)
			c := newClient(limitsFor(tc.want))
			s, err := c.Query(t.Context(), f.path, false)
			wants(t, "query", err, tc.want)
			if tc.want == "" && s.Migration.Status != "active" {
				t.Errorf("got %+v", s)
			}
			if tc.want != "" && (s != Sample{}) {
				t.Errorf("half a sample came with the error: %+v", s)
			}
			if err != nil && !strings.Contains(err.Error(), tc.says) {
				t.Errorf("error %q, want %q", err, tc.says)
			}
			polling.Until(t, "the connection is closed", func() bool { _, served, _, _ := f.tally(); return served > 0 })
			if _, _, early, unread := f.tally(); early != 0 || unread != 0 {
				t.Errorf("%d bytes before the greeting, %d connections closed with a reply owed", early, unread)
			}
		})
	}
}

func TestConnectErrors(t *testing.T) {
	t.Parallel()
	c := newClient(Client{})
	stale := socketPath(t)
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: stale, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	l.SetUnlinkOnClose(false)
	l.Close()
	long := filepath.Join(t.TempDir(), strings.Repeat("x", 200))
	if err := os.WriteFile(long, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name, path string
		kind       Kind
		cause      error
	}{
		{"no socket, as after a clean stop", socketPath(t), ErrGone, syscall.ENOENT},
		{"socket that a killed QEMU left", stale, ErrGone, syscall.ECONNREFUSED},
		{"name that is too long", long, ErrConnect, syscall.EINVAL},
	} {
		_, err := c.Query(t.Context(), tc.path, false)
		wants(t, tc.name, err, tc.kind)
		if !errors.Is(err, tc.cause) {
			t.Errorf("%s: %v, want cause %v", tc.name, err, tc.cause)
		}
	}
}

func TestBusyMonitorIsSkipped(t *testing.T) {
	t.Parallel()
	path := socketPath(t)
	l := listen(t, path, 1) // nobody accepts
	defer l.Close()
	var waiting []net.Conn
	for {
		c, err := net.Dial("unix", path)
		if err != nil {
			break
		}
		defer c.Close()
		waiting = append(waiting, c)
	}
	c := newClient(Client{greeting: time.Hour})
	for range 3 {
		_, err := c.Query(t.Context(), path, false) // does not wait for a greeting
		wants(t, "query", err, ErrBusy)
	}
	if len(waiting) != 2 {
		t.Errorf("%d connections are waiting", len(waiting))
	}
}

func TestMissingReply(t *testing.T) {
	t.Parallel()
	f := newFake(t, 2, func(c *fakeClient) {
		c.greet()
		c.obey(func(name, _ string) bool { return name == "query-migrate" })
	})
	_, err := newClient(Client{greeting: time.Minute, replies: 100 * time.Millisecond}).Query(t.Context(), f.path, false)
	wants(t, "query", err, ErrTimeout)
}

func TestQueryWaitsForTheReplyIfItIsCanceled(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	f := newFake(t, 2, func(c *fakeClient) {
		c.greet()
		c.obey(func(string, string) bool {
			cancel()
			time.Sleep(100 * time.Millisecond)
			return false
		})
	})
	if _, err := newClient(limitsFor("")).Query(ctx, f.path, false); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	polling.Until(t, "the connection is closed", func() bool { _, served, _, _ := f.tally(); return served == 1 })
	if commands, _, _, unread := f.tally(); len(commands) != 1 || unread != 0 {
		t.Errorf("commands %q, %d connections closed without reading a reply", commands, unread)
	}
}

func TestQueryEndsWithItsContext(t *testing.T) {
	t.Parallel()
	held := newFake(t, 2, func(c *fakeClient) { c.obey(nil) })
	c := newClient(Client{greeting: time.Hour, startup: -1})

	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(30*time.Millisecond, cancel)
	_, err := c.Query(ctx, held.path, false)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if _, err := c.Query(ctx, held.path, false); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled before: got %v", err)
	}
}

func TestUrgentQueryWaitsForTheGreeting(t *testing.T) {
	t.Parallel()
	f := newFake(t, 2, func(c *fakeClient) {
		time.Sleep(200 * time.Millisecond)
		healthyQEMU(c)
	})
	c := newClient(Client{greeting: 20 * time.Millisecond, urgent: time.Minute, startup: -1})
	_, err := c.Query(t.Context(), f.path, false)
	wants(t, "in passing", err, ErrNoGreeting)
	wants(t, "urgent", queryError(c.Query(t.Context(), f.path, true)), "")
}

func TestClientWaitsForAStartingQEMU(t *testing.T) {
	t.Parallel()
	f := newFake(t, 2, func(c *fakeClient) {
		time.Sleep(lateBy)
		healthyQEMU(c)
	})
	_, err := newClient(Client{greeting: 60 * time.Millisecond}).Query(t.Context(), f.path, false)
	wants(t, "new socket", err, "")
	hourAgo := time.Now().Add(-time.Hour)
	if err := os.Chtimes(f.path, hourAgo, hourAgo); err != nil {
		t.Fatal(err)
	}
	_, err = newClient(Client{greeting: 60 * time.Millisecond}).Query(t.Context(), f.path, false)
	wants(t, "old socket", err, ErrNoGreeting)
}

// This test is not parallel, because it counts the file descriptors of the process.
func TestNoLeaksWithBrokenMonitors(t *testing.T) {
	testkit.CheckLeaks(t)
	before := openFiles(t)
	for _, serve := range []func(*fakeClient){
		healthyQEMU,
		func(*fakeClient) {},
		func(c *fakeClient) { c.obey(nil) },
		func(c *fakeClient) { c.greet(); c.command() },
		func(c *fakeClient) { c.greet(); c.obey(func(string, string) bool { return true }) },
		func(c *fakeClient) { c.greet(); c.send("garbage"); c.obey(nil) },
		func(c *fakeClient) { c.greet(); c.Write([]byte(strings.Repeat("x", 2*maxAnswerBytes))); c.obey(nil) },
		func(c *fakeClient) {
			c.greet()
			c.obey(func(_, id string) bool { time.Sleep(30 * time.Millisecond); c.reply(id, `{}`); return true })
		},
	} {
		for _, startup := range []time.Duration{-1, time.Hour} {
			queryOften(t, serve, Client{greeting: 10 * time.Millisecond, replies: 50 * time.Millisecond, startup: startup})
		}
	}
	polling.Until(t, "its files are closed", func() bool { return openFiles(t) <= before })
}

// queryOften sends many requests at the same time.
func queryOften(t *testing.T, serve func(*fakeClient), limits Client) {
	f := newFake(t, 1, serve)
	c := newClient(limits)
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range 10 {
				ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
				_, _ = c.Query(ctx, f.path, false)
				cancel()
			}
		})
	}
	all.Wait()
	f.stop()
}

func openFiles(t testing.TB) int {
	t.Helper()
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("no /proc/self/fd: ", err)
	}
	return len(files)
}
