package acceptance

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/mailserver"
)

// A message is one that a person got.
type message struct {
	at          time.Time
	by, way     string // the node that sent it; mail or webhook
	title, body string
}

// people are who the pagers tell: a mailbox and a webhook, which every node reaches.
type people struct {
	mu  sync.Mutex
	got []message
}

func (p *people) take(m message) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m.at = time.Now()
	p.got = append(p.got, m)
}

func (p *people) since(n int) []message {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.got[n:])
}

// mail is the mail server that every node of Proxmox VE has.
func (p *people) mail(by string) func(net.Conn) {
	receive := func(m mailserver.Mail) error {
		title, body, err := m.Text()
		if err != nil {
			return err
		}
		p.take(message{by: by, way: "mail", title: title, body: body})
		return nil
	}
	return mailserver.Server{Name: by, Receive: receive}.ServeConn
}

func (p *people) hook(by string) http.Handler {
	return http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/alive" { // the heartbeat
			return
		}
		var m struct{ Title, Message string }
		_ = json.NewDecoder(r.Body).Decode(&m)
		p.take(message{by: by, way: "webhook", title: m.Title, body: m.Message})
	})
}

func clock(begun, at time.Time) string {
	d := at.Sub(begun).Round(time.Second)
	return fmt.Sprintf("%02d:%02d", int(d.Minutes()), int(d.Seconds())%60)
}

func (p *people) tell(t *testing.T, begun time.Time, all []message) {
	for _, m := range all {
		t.Logf("%s  %s from %s: %s\n%s", clock(begun, m.at), m.way, m.by, m.title, m.body)
	}
}

// listenIn serves connections to an address inside a node until the test ends.
func listenIn(t *testing.T, l *lab.Lab, node int, address string, serve func(net.Conn)) {
	t.Helper()
	at, err := l.Listen(t.Context(), node, "tcp4", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = at.Close() })

	go func() {
		for {
			c, err := at.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				serve(c)
			}()
		}
	}()
}
