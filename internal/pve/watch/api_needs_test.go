package watch

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A configAPI answers each request with an error, or else with a small configuration.
type configAPI struct {
	pve.API
	err error
}

func (a configAPI) Do(_ context.Context, _, _ string, _ pve.Params, out any) error {
	if a.err != nil {
		return a.err
	}
	return json.Unmarshal([]byte(`{"memory":512}`), out)
}

func TestTheNeedsOfALostNodeOutlastTheRefreshThatItsLossHasFailed(t *testing.T) {
	g := pve.Guest{Kind: pve.KindVM, VMID: 100, Node: "pve1"}
	for name, tt := range map[string]struct {
		failures          int
		hasTask, isOnline bool
		after             time.Duration
		want              bool
	}{
		"the node is lost":             {want: true},
		"it is lost in a refresh":      {failures: 1, want: true},
		"it stays online":              {failures: 1, isOnline: true},
		"the reads have failed before": {failures: 2},
		"a task has changed the guest": {failures: 1, hasTask: true},
		"the needs are old":            {failures: 1, after: needsRetention},
	} {
		now := june(1, 9)
		needs := &haNeeds{byID: map[pve.GuestID]haGuest{}}
		if err := needs.read(t.Context(), configAPI{}, g, now, now.Add(needsRetention)); err != nil {
			t.Fatal(err)
		}

		if tt.hasTask {
			needs.follow([]pve.Guest{g}, []NodeTask{{UPID: "UPID:pve1", ID: "100", End: now}})
		}
		for range tt.failures {
			if needs.read(t.Context(), configAPI{err: errors.New("no route to host")}, g, now, now.Add(time.Hour)) == nil {
				t.Fatal("the read has not failed")
			}
		}

		_, got := needs.recent([]pve.Guest{g}, map[string]NodeView{"pve1": {isOnline: tt.isOnline}}, now.Add(tt.after))[100]
		if got != tt.want {
			t.Errorf("%s: the needs count: %t", name, got)
		}
	}
}

func TestOnlyARefreshWaitsForTheBudget(t *testing.T) {
	g := pve.Guest{Kind: pve.KindVM, VMID: 100, Node: "pve1"}
	now := june(1, 9)
	for name, tt := range map[string]struct {
		isUnread, hasTask bool
		validFor          time.Duration
		want              int
	}{
		"it is unread":           {isUnread: true, want: 1},
		"a task has changed it":  {hasTask: true, validFor: time.Hour, want: 1},
		"it has missed its turn": {validFor: 5 * time.Minute, want: 1},
		"it waits for its turn":  {validFor: needsRetention},
	} {
		needs := &haNeeds{byID: map[pve.GuestID]haGuest{}}
		if !tt.isUnread {
			if err := needs.read(t.Context(), configAPI{}, g, now, now.Add(tt.validFor)); err != nil {
				t.Fatal(err)
			}
		}
		if tt.hasTask {
			needs.follow([]pve.Guest{g}, []NodeTask{{UPID: "UPID:pve1", ID: "100", End: now}})
		}

		if due, _ := needs.next([]pve.Guest{g}, now, 0); len(due) != tt.want {
			t.Errorf("%s: %d reads, want %d", name, len(due), tt.want)
		}
	}
}
