package qemu

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/test/testkit"
)

const greeting = `{"QMP": {"version": {"qemu": {"micro": 22, "minor": 2, "major": 7}, "package": "Debian 1:7.2"}, "capabilities": ["oob"]}}`

const event = `{"timestamp": {"seconds": 1795218741, "microseconds": 35378}, "event": "MIGRATION", "data": {"status": "active", "id": "no id of ours"}}`

// socketPath returns a name for a socket. The names of t.TempDir are too long.
func socketPath(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "qmp-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return filepath.Join(dir, "100.qmp")
}

// A fakeQEMU serves one client at a time, like QEMU.
type fakeQEMU struct {
	path string
	stop func()

	mu       sync.Mutex
	commands []string // names of all commands
	served   int      // connections that are closed
	early    int      // bytes that arrived before the greeting was sent
	unread   int      // connections that the client closed without reading a reply
}

// A fakeClient is the connection of a client to a fakeQEMU.
type fakeClient struct {
	net.Conn
	fake *fakeQEMU
	r    *bufio.Reader
	owed int
}

// newFake starts a fakeQEMU. serve is called for each connection. With a backlog of n, n+1 clients can wait.
func newFake(t testing.TB, backlog int, serve func(*fakeClient)) *fakeQEMU {
	t.Helper()
	return newFakeAt(t, socketPath(t), backlog, serve)
}

func newFakeAt(t testing.TB, path string, backlog int, serve func(*fakeClient)) *fakeQEMU {
	t.Helper()
	l := listen(t, path, backlog)
	f := &fakeQEMU{path: path}
	done := make(chan struct{})
	var mu sync.Mutex
	var current net.Conn
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			current = c
			mu.Unlock()
			f.serve(c, serve)
		}
	}()
	f.stop = sync.OnceFunc(func() {
		l.Close()
		mu.Lock()
		if current != nil {
			current.Close()
		}
		mu.Unlock()
		<-done
	})
	t.Cleanup(f.stop)
	return f
}

// listen is net.Listen with a backlog.
func listen(t testing.TB, path string, backlog int) net.Listener {
	t.Helper()
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(unix.Bind(fd, &unix.SockaddrUnix{Name: path}), unix.Listen(fd, backlog)); err != nil {
		t.Fatal(err)
	}
	file := os.NewFile(uintptr(fd), path)
	defer file.Close()
	l, err := net.FileListener(file)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func (f *fakeQEMU) serve(c net.Conn, serve func(*fakeClient)) {
	client := &fakeClient{Conn: c, fake: f, r: bufio.NewReader(c)}
	serve(client)
	c.Close()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.served++
	if client.owed > 0 {
		f.unread++
	}
}

// tally returns the counters of closed connections.
func (f *fakeQEMU) tally() (commands []string, served, early, unread int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]string(nil), f.commands...), f.served, f.early, f.unread
}

func (c *fakeClient) send(s string) { c.Write([]byte(s + "\r\n")) }

// greet checks that the client has not sent anything, and sends the greeting.
func (c *fakeClient) greet() {
	c.early()
	c.send(greeting)
}

// early counts bytes that the client has sent too early.
func (c *fakeClient) early() {
	c.SetReadDeadline(time.Now().Add(2 * time.Millisecond))
	b := make([]byte, 1)
	n, _ := c.Read(b)
	c.SetReadDeadline(time.Time{})
	c.fake.mu.Lock()
	c.fake.early += n
	c.fake.mu.Unlock()
}

// command returns the name and the ID of the next command, or "" if the connection is closed.
func (c *fakeClient) command() (name, id string) {
	line, err := c.r.ReadBytes('\n')
	if errors.Is(err, syscall.ECONNRESET) {
		c.owed++ // it closed with bytes unread
	}
	if err != nil {
		return "", ""
	}
	var cmd struct {
		Execute string
		ID      json.RawMessage
	}
	if err := json.Unmarshal(line, &cmd); err != nil {
		return "malformed: " + string(line), ""
	}
	c.fake.mu.Lock()
	c.fake.commands = append(c.fake.commands, cmd.Execute)
	c.fake.mu.Unlock()
	c.owed++
	return cmd.Execute, string(cmd.ID)
}

// reply sends a reply.
func (c *fakeClient) reply(id, result string) {
	if _, err := fmt.Fprintf(c, "{\"return\": %s, \"id\": %s}\r\n", result, id); err == nil {
		c.owed--
	}
}

var answers = map[string]string{
	"qmp_capabilities": `{}`,
	"query-migrate":    `{"status": "active", "total-time": 201, "ram": {"remaining": 4096}}`,
	"query-status":     `{"status": "running", "singlestep": false, "running": true}`,
	"query-version":    `{"qemu": {"micro": 22, "minor": 2, "major": 7}, "package": "Debian"}`,
	"query-balloon":    `{"actual": 134217728}`,
}

// obey replies to commands until the connection is closed. before can reply first, and then returns true.
func (c *fakeClient) obey(before func(name, id string) bool) {
	for {
		name, id := c.command()
		if name == "" {
			return
		}
		if before == nil || !before(name, id) {
			c.reply(id, answers[name])
		}
	}
}

// healthyQEMU answers all commands at once.
func healthyQEMU(c *fakeClient) {
	c.greet()
	c.obey(nil)
}

// polling has a long limit, because the machine may be busy.
var polling = testkit.Poll{Every: time.Millisecond, Limit: 2 * time.Minute}

// newClient returns a Client with other limits. A limit of 0 means the default.
func newClient(c Client) *Client {
	d := NewClient()
	return &Client{
		greeting: cmp.Or(c.greeting, d.greeting), urgent: cmp.Or(c.urgent, d.urgent),
		replies: cmp.Or(c.replies, d.replies), startup: cmp.Or(c.startup, d.startup),
	}
}
