package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A networkFault is a fault of the lab, and what the product must say about it.
type networkFault struct {
	name   string
	fault  string // as on the command line of the lab
	title  string // of the only message
	end    string // title of the only message after the repair
	view   string // in `quorate status`, and on the status page of each node
	effect string // in `quorate status`, as an effect
	event  string // in `quorate history`
}

// TestLabNetworkFaultsSendOneMessageWithTheCause breaks the network of real Ceph daemons in real time, with the shipped rules and
// routes. Each fault lasts longer than the alerts about its effects wait. Before it, a firewall blocks the probes to one node.
func TestLabNetworkFaultsSendOneMessageWithTheCause(t *testing.T) {
	lab.Soak(t)
	lab.Need(t, true)
	program := programs.Path(t, "quorate")
	b, err := loadBundle()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range []networkFault{
		{
			name:   "cable",
			fault:  "link-down 2 2",
			title:  "CRITICAL Guests hang: The Ceph network of pve2 is down: eth2 has no carrier (pve)",
			end:    "Solved: the network ceph-public of node pve2 works again (pve)",
			view:   "the Ceph network of pve2 is down: eth2 has no carrier",
			effect: "on pve2 are down",
			event:  "the network ceph-public of pve2 was down: eth2 has no carrier",
		},
		{
			name:  "switch",
			fault: "switch-down 2",
			title: "CRITICAL Guests hang: The Ceph network is down on all nodes: probably its switch has failed (pve)",
			end:   "Solved: the network ceph-public works again (pve)",
			view:  "the Ceph network is down on all nodes: probably its switch has failed",
			event: "of pve1, pve2, pve3 was down: eth2 has no carrier; probably a switch had failed",
		},
		{
			name:  "MTU of a node",
			fault: "mtu 2 2 1400",
			title: "The MTU of pve2 on the Ceph network is wrong: 1400 differs from other nodes (pve)",
			end:   "Solved: the MTU of node pve2 on the network ceph-public is right again (pve)",
			view:  "MTU of pve2 on the Ceph network is wrong",
			event: "alert CephNetworkMTUWrong",
		},
		{
			name:  "MTU of a switch port",
			fault: "switch-mtu 2 2 1400",
			title: "CRITICAL Guests hang: The Ceph network of pve2 is down: it loses full-size packets, so an MTU is wrong (pve)",
			end:   "Solved: the network ceph-public of node pve2 works again (pve)",
			view:  "the Ceph network of pve2 is down: it loses full-size packets, so an MTU is wrong",
			event: "pve2 was cut off from the network ceph-public",
		},
	} {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			p := plan{seed: 1, shape: shape{nodes: 3, guestsPerNode: 2, osdsPerNode: 2, links: 2, ha: true, littleData: true}}
			startLabSequence(t, b, p, program).playNetworkFault(t, f)
		})
	}
}

func (s *labSequence) playNetworkFault(t *testing.T, f networkFault) {
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	started := time.Now()
	has := func(expr string) func() bool {
		return func() bool {
			found, err := s.instant(ctx, nil, expr)
			return err == nil && len(found) > 0
		}
	}
	const allAnswer = "count(quorate_ceph_network_peer_state == 1) == 6 and count(quorate:ceph_network_member) == 3"
	s.await(t, "all probes are answered", has(allAnswer))
	must(s.lab.Inject(ctx, "probes-blocked", "3"))
	s.await(t, "only TCP is answered", has("count(min_over_time(quorate_ceph_network_peer_state[30s]) == 2) == 4"))
	must(s.lab.Heal(ctx))
	s.await(t, "all probes are answered again", has(allAnswer))
	if has(`present_over_time(ALERTS{subject="network"}[1h])`)() || len(s.messages) > 0 {
		t.Errorf("a firewall that blocks only the probes begins an alert; messages: %v", s.messages)
	}

	words := strings.Fields(f.fault)
	s.start = time.Now()
	must(s.lab.Inject(ctx, words[0], words[1:]...))
	s.await(t, "a message is sent", func() bool { return len(s.messages) > 0 })
	const effectsFired = 6*time.Minute + 30*time.Second // CephOSDHostDown and CephMonDown wait 5 minutes
	s.await(t, "the alerts about the effects have fired", func() bool { return time.Since(s.start) > effectsFired })
	s.checkNetworkViews(ctx, t, f)

	before := len(s.messages)
	t.Logf("%s: repair", time.Since(s.start).Round(time.Second))
	must(s.lab.Heal(ctx))
	s.await(t, "the end is sent", func() bool { return len(s.messages) > before })
	ended := time.Now()
	s.await(t, "no alert is left", func() bool {
		return time.Since(ended) > time.Minute && !has(`ALERTS{subject=~"ceph|network", alertstate="firing"}`)()
	})
	var titles []string
	for _, m := range s.messages {
		title, _, _ := strings.Cut(m.text, "\n")
		titles = append(titles, title)
	}
	if want := []string{f.title, f.end}; !slices.Equal(titles, want) {
		t.Errorf("the messages are %q, want %q", titles, want)
	}
	events, err := history.Read(ctx, s.monitor.pager(), started, time.Now())
	must(err)
	if !slices.ContainsFunc(events, func(e history.Event) bool { return strings.Contains(e.Text, f.event) }) {
		t.Errorf("the history lacks %q: %v", f.event, events)
	}
}

// await gives the relay the webhooks of Alertmanager until something is true.
func (s *labSequence) await(t *testing.T, what string, is func() bool) {
	t.Helper()
	poll := testkit.Poll{Every: 2 * time.Second, Limit: 12 * time.Minute}
	isTrue := poll.Wait(func() bool {
		if is() {
			return true
		}
		s.world.now = time.Since(s.start).Round(time.Second)
		before := len(s.messages)
		if err := s.forwardNotifications(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, m := range s.messages[before:] {
			t.Logf("%s: %s", m.at, m.text)
		}
		return false
	})
	if !isTrue {
		t.Fatalf("gave up waiting until %s", what)
	}
	t.Logf("%s: %s", time.Since(s.start).Round(time.Second), what)
}

func (s *labSequence) checkNetworkViews(ctx context.Context, t *testing.T, f networkFault) {
	status, err := s.status(ctx, s.world.nodes[0])
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(status.Problems, "\n")
	t.Logf("status:\n%s", text)
	if !strings.Contains(text, f.view) || !strings.Contains(text, f.effect) {
		t.Errorf("status lacks %q or %q", f.view, f.effect)
	}
	for _, p := range status.Details {
		if f.effect != "" && strings.Contains(p.Text, f.effect) && fmt.Sprint(p.Cause.Code) != "CephNetworkDown" {
			t.Errorf("%q has the cause %v", p.Text, p.Cause)
		}
	}
	for _, n := range s.world.nodes {
		page, err := s.page(ctx, n)
		_, body, _ := strings.Cut(page, "<body")
		if head := textOf(pageHead.FindString(body)); err != nil || !strings.Contains(strings.ToLower(head), strings.ToLower(f.view)) {
			t.Errorf("the page of %s lacks %q: %s (%v)", n.name, f.view, head, err)
		}
	}
}
