package acceptance

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A message is one that a person got.
type message struct {
	at          time.Time
	by, way     string // the node that sent it; mail or webhook
	title, body string
}

// people are who the pagers tell: a mailbox and a webhook, which every node reaches.
type people struct {
	mu    sync.Mutex
	got   []message
	beats int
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
		if r.URL.Path == "/alive" {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.beats++
			return
		}
		var m struct{ Title, Message string }
		_ = json.NewDecoder(r.Body).Decode(&m)
		p.take(message{by: by, way: "webhook", title: m.Title, body: m.Message})
	})
}

// TestLabPagerTellsPeople is the whole story of the README: a cluster that runs already gets its exporters and
// its pagers, with the program as people start it, and tells them. The soak test then loses a node, the quorum,
// and all nodes but one, at the pace of an installation.
func TestLabPagerTellsPeople(t *testing.T) {
	onItsTurn(t)
	t.Parallel()
	soak := soaking()
	l := newLab(t, lab.Options{Nodes: 3, Ceph: soak, PVE: true})
	m, p := newMachines(t, l), &people{}
	const hook = "127.0.0.1:8080"
	for _, n := range l.Nodes() {
		m.listen(n, "127.0.0.1:25", p.mail(lab.NodeName(n)))
		at, err := l.Listen(t.Context(), n, "tcp4", hook)
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: p.hook(lab.NodeName(n))}
		go func() { _ = server.Serve(at) }()
		t.Cleanup(func() { _ = server.Close() })
	}
	notify := filepath.Join(m.home, "notify.txt")
	if err := os.WriteFile(notify, []byte("generic+http://"+hook+"/page?template=json\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	begun := time.Now()
	do := func(args ...string) {
		t.Helper()
		from := time.Now()
		out, err := m.quorate(1, args...)
		t.Logf("%s  pve1# quorate %s   (%.0f s)\n%s", clock(begun, from), strings.Join(args, " "), time.Since(from).Seconds(), out)
		if err != nil {
			t.Fatalf("quorate %v: %v", args, err)
		}
	}
	do("setup", "--auto-approve", "--accept-new-host-keys", "--rotate-token") // the lab has an account, whose secret is its own
	do("pager", "install", "--auto-approve", "--notify", "me@example.com", "--notify", notify, "--heartbeat", "http://"+hook+"/alive")
	do("pager", "test")
	do("check")
	tests := p.since(0)
	for _, n := range l.Nodes() {
		for _, way := range []string{"mail", "webhook"} {
			came := 0
			for _, m := range tests {
				if m.way == way && strings.HasPrefix(m.title, "CRITICAL") && strings.Contains(m.title, "Test of the pager on "+lab.NodeName(n)) {
					came++
				}
			}
			if came != 1 {
				t.Errorf("the test's message of %s came %d times by %s, want once", lab.NodeName(n), came, way)
			}
		}
	}
	p.tell(t, begun, tests[:min(2, len(tests))])
	if soak {
		p.stories(t, l, begun)
		// With a node that is off, all that can be taken back is, and the rest is named.
		if err := l.Inject(t.Context(), "node-down", "3"); err != nil {
			t.Fatal(err)
		}
		m.takeBack(t, begun, "pve3")
		if err := l.Heal(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	m.takeBack(t, begun, "")
}

// takeBack undoes the pager and the exporters. It fails if a node is off, and must not wait for that again and again.
func (m *machines) takeBack(t *testing.T, begun time.Time, off string) {
	t.Helper()
	for _, args := range [][]string{{"pager", "install", "--undo"}, {"setup", "--undo"}} {
		from := time.Now()
		out, err := m.quorate(1, append(args, "--auto-approve")...)
		took := time.Since(from)
		t.Logf("%s  pve1# quorate %s   (%.0f s)\n%s", clock(begun, from), strings.Join(args, " "), took.Seconds(), out)
		if (err != nil) != (off != "") || !strings.Contains(out, off) || took > time.Minute {
			t.Errorf("quorate %v with %q off: %v after %s", args, off, err, took)
		}
	}
}

// A pagerStory is a fault, and what the titles of its two messages contain.
type pagerStory struct {
	what     string
	faults   []string
	critical string
	solved   string
	senders  int // pagers that may send the critical message: each one that runs reports a loss of quorum
}

func (p *people) stories(t *testing.T, l *lab.Lab, begun time.Time) {
	const quorumBack = "the cluster has quorum again"
	for _, s := range []pagerStory{
		{"pve3 is lost", []string{"node-down 3"}, "Node pve3 ", "node pve3 is back", 1},
		{"the quorum is lost: corosync dies on two nodes", []string{"corosync-kill 2", "corosync-kill 3"}, "quorum", quorumBack, 3},
		{"all nodes but one are lost", []string{"node-down 2 3"}, "quorum", quorumBack, 1},
	} {
		p.story(t, l, begun, s)
	}
}

// Whoever is told waits for that long to see that nothing more comes.
const nothingMore = time.Minute

// story makes a fault and heals it. One critical message must come, and one when it is over, by each way.
func (p *people) story(t *testing.T, l *lab.Lab, begun time.Time, s pagerStory) {
	t.Helper()
	from := len(p.since(0))
	t.Logf("%s  %s", clock(begun, time.Now()), s.what)
	for _, f := range s.faults {
		words := strings.Fields(f)
		if err := l.Inject(t.Context(), words[0], words[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	count := func(begins, contains string) (n int) {
		for _, m := range p.since(from) {
			if strings.HasPrefix(m.title, begins) && strings.Contains(strings.ToLower(m.title), strings.ToLower(contains)) {
				n++
			}
		}
		return n
	}
	wait := func(begins, contains string) {
		t.Helper()
		poll := testkit.Poll{Every: time.Second, Limit: 10 * time.Minute}
		if !poll.Wait(func() bool { return count(begins, contains) >= 2 }) { // by mail and by the webhook
			p.tell(t, begun, p.since(from))
			t.Fatalf("%s: no message %q", s.what, begins+" … "+contains)
		}
	}
	wait("CRITICAL", s.critical)
	time.Sleep(nothingMore)
	healed := time.Now()
	if err := l.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s  it is healed", clock(begun, healed))
	wait("Solved:", s.solved)
	time.Sleep(nothingMore)
	p.tell(t, begun, p.since(from))
	critical, solved := count("CRITICAL", ""), count("Solved:", s.solved)
	if critical != count("CRITICAL", s.critical) || critical > 2*s.senders || solved != 2 {
		t.Errorf("%s: %d critical messages by two ways, %d when it was over; want one from up to %d pagers, and one end, by each way",
			s.what, critical, solved, s.senders)
	}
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
