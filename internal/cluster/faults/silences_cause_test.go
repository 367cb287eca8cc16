package faults

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// silentDaemons has the silent nodes, with the state of their pvestatd as the exporter reads it.
type silentDaemons map[string]pve.ServiceState

// A silentPhase is a time in which the same nodes are silent.
type silentPhase struct {
	silent   silentDaemons
	lasts    time.Duration
	restarts bool // the exporter does so before this phase
}

// waitingAfter plays phases in a cluster of three nodes, and returns the nodes that wait for a storage at the end.
func waitingAfter(t *testing.T, phases []silentPhase) string {
	now := time.Unix(1_800_000_000, 0)
	clock := func() time.Time { return now }
	silences := NewSilences(clock)
	uptimes := map[string]int64{"pve1": 1000, "pve2": 1000, "pve3": 1000}
	var state cluster.State

	for _, phase := range append([]silentPhase{{lasts: time.Minute}}, phases...) {
		if phase.restarts {
			saved, err := silences.Memory()
			if err != nil {
				t.Fatal(err)
			}
			silences = NewSilences(clock)
			if err := silences.Restore(saved); err != nil {
				t.Fatal(err)
			}
		}

		for range phase.lasts / (15 * time.Second) {
			now = now.Add(15 * time.Second)
			members := pve.Members{Name: "lab", Quorate: true}
			var rows []pve.Resource
			for _, name := range []string{"pve1", "pve2", "pve3"} {
				if _, isSilent := phase.silent[name]; !isSilent {
					uptimes[name] += 15
				}
				members.Nodes = append(members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: true, Known: true}})
				rows = append(rows, pve.Resource{Type: "node", Node: name, Uptime: pve.Int{V: uptimes[name], Known: true}})
			}

			silent := silences.Observe(members, rows)
			state = cluster.State{Quorate: new(true), Services: map[string]map[string]pve.ServiceState{pve.UnitPVEStatd: phase.silent}}
			for _, n := range members.Nodes {
				state.Nodes = append(state.Nodes, cluster.Node{Name: n.Name, Online: true, Silent: silent[n.Name]})
			}
			silences.AddTo(&state)
		}
	}

	var waiting []string
	for _, n := range state.Nodes {
		if n.WaitsForStorage {
			waiting = append(waiting, n.Name)
		}
	}
	return strings.Join(waiting, " ")
}

func TestTheStateOfPvestatdTellsAHangFromADeadDaemon(t *testing.T) {
	const runs, failed, stopped = pve.ServiceRunning, pve.ServiceFailed, pve.ServiceStopped
	briefly := func(silent silentDaemons) silentPhase { return silentPhase{silent: silent, lasts: time.Minute} }
	long := func(silent silentDaemons) silentPhase { return silentPhase{silent: silent, lasts: 10 * time.Minute} }
	restarted := func(silent silentDaemons) silentPhase {
		return silentPhase{silent: silent, lasts: time.Minute, restarts: true}
	}

	for name, tt := range map[string]struct {
		phases []silentPhase
		want   string
	}{
		"it runs":                {[]silentPhase{briefly(silentDaemons{"pve2": runs})}, "pve2"},
		"it has failed":          {[]silentPhase{long(silentDaemons{"pve2": failed})}, ""},
		"it was stopped":         {[]silentPhase{long(silentDaemons{"pve2": stopped})}, ""},
		"its state is unknown":   {[]silentPhase{long(silentDaemons{"pve2": ""})}, ""},
		"it reports again":       {[]silentPhase{long(silentDaemons{"pve2": runs}), briefly(nil)}, ""},
		"it dies after a hang":   {[]silentPhase{long(silentDaemons{"pve2": runs}), briefly(nil), long(silentDaemons{"pve2": failed})}, ""},
		"it dies soon":           {[]silentPhase{briefly(silentDaemons{"pve2": runs}), long(silentDaemons{"pve2": failed})}, ""},
		"its restart fails":      {[]silentPhase{long(silentDaemons{"pve2": runs}), long(silentDaemons{"pve2": failed})}, "pve2"},
		"pvedaemon hangs too":    {[]silentPhase{briefly(silentDaemons{"pve2": runs}), long(silentDaemons{"pve2": ""})}, "pve2"},
		"the exporter restarts":  {[]silentPhase{long(silentDaemons{"pve2": runs}), restarted(silentDaemons{"pve2": ""})}, "pve2"},
		"another one is dead":    {[]silentPhase{long(silentDaemons{"pve1": failed, "pve2": runs})}, "pve2"},
		"two are dead":           {[]silentPhase{long(silentDaemons{"pve1": failed, "pve2": failed})}, ""},
		"the others are unknown": {[]silentPhase{long(silentDaemons{"pve1": failed, "pve2": "", "pve3": ""})}, "pve2 pve3"},
		"two are dead, and the exporter restarts": {
			[]silentPhase{long(silentDaemons{"pve1": failed, "pve2": failed}), restarted(silentDaemons{"pve1": "", "pve2": ""})}, "",
		},
		"two hang long after one has died": {
			[]silentPhase{long(silentDaemons{"pve1": failed}), briefly(silentDaemons{"pve1": failed, "pve2": runs, "pve3": runs})}, "pve1 pve2 pve3",
		},
	} {
		if got := waitingAfter(t, tt.phases); got != tt.want {
			t.Errorf("%s: %q wait for a storage, want %q", name, got, tt.want)
		}
	}
}
