package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// Only its old node knew why the guest is off. "Need not run" would end the alert about it.
func TestAFailedStartDoesNotExcuseAGuestThatHasComeWhileItWasOff(t *testing.T) {
	for name, end := range map[string]func(*node, pve.GuestID){
		"it runs":       func(n *node, _ pve.GuestID) { n.guests[2].Status = pve.StatusRunning },
		"it is stopped": func(n *node, id pve.GuestID) { n.own.Guests[id] = OwnGuest{Stopped: n.now} },
	} {
		n := newNode(t)
		id := n.guests[2].ID()
		n.guests[2].Node = "pve1"
		n.own.Guests[id] = OwnGuest{}
		n.run(time.Minute)

		n.own.Guests[id] = OwnGuest{Started: n.now}
		n.run(time.Minute)
		n.restart()
		n.run(time.Minute)
		if should, known := n.facts.ShouldRun[id]; known {
			t.Errorf("after the failed start, should run is %v, want unknown", should)
		}

		end(n, id)
		n.run(time.Minute)
		if should, known := n.facts.ShouldRun[id]; should || !known {
			t.Errorf("%s: should run is %v, known is %v", name, should, known)
		}
	}
}

func TestWithATokenTheOutageOfAGuestLastsOnItsNextNode(t *testing.T) {
	now := time.Date(2026, time.March, 2, 8, 0, 0, 0, time.UTC)
	tracker, _ := New(nil, now)
	vm := pve.Guest{Kind: pve.KindVM, VMID: 100, Name: "mail", Node: "pve1", Status: pve.StatusRunning}
	boots := map[string]time.Time{"pve1": now.Add(-time.Hour), "pve2": now.Add(-time.Hour)}
	tasks := OwnGuest{Started: now.Add(-time.Minute)}

	expect := func(step string, want Cause) {
		t.Helper()
		var facts TrackerResult
		for range 8 {
			now = now.Add(15 * time.Second)
			r := Reading{State: cluster.State{At: now, Remote: true, Quorate: new(true), Guests: []pve.Guest{vm}}, Nodes: map[string]RemoteNode{}}
			for name, boot := range boots {
				r.State.Nodes = append(r.State.Nodes, cluster.Node{Name: name, Online: true})
				r.Nodes[name] = RemoteNode{Own: &OwnGuests{Boot: boot}}
			}
			r.Nodes[vm.Node].Own.Guests = map[pve.GuestID]OwnGuest{vm.ID(): tasks}
			facts = tracker.Observe(r)
		}

		var got Cause
		if len(facts.Off) == 1 && !facts.Off[0].Since.IsZero() {
			got = facts.Off[0].Cause
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", step, got, want)
		}
	}
	expect("it runs", "")

	boots["pve1"] = now
	vm.Status = pve.StatusStopped
	expect("its node is reset", Interrupted)

	vm.Node = "pve2"
	tasks = OwnGuest{}
	expect("it is moved", Interrupted)

	tasks.Started = now
	expect("its start fails", Interrupted)

	vm.Status = pve.StatusRunning
	expect("it runs again", "")
}
