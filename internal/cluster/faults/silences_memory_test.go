package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A silentPair has two nodes, whose uptimes stand still unless a test changes them.
type silentPair struct {
	t        *testing.T
	silences *Silences
	now      time.Time
	uptimes  map[string]pve.Int
}

// scrape returns the number of silent nodes, and whether they are silent together.
func (p *silentPair) scrape() (silent int, together bool) {
	p.now = p.now.Add(15 * time.Second)
	members := pve.Members{Name: "lab", Quorate: true}
	var rows []pve.Resource
	for name, uptime := range p.uptimes {
		members.Nodes = append(members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: true, Known: true}})
		rows = append(rows, pve.Resource{Type: "node", Node: name, Uptime: uptime}, pve.Resource{Type: "storage", Node: name, Status: "available"})
	}

	state := cluster.State{Quorate: new(true)}
	for name := range p.silences.Observe(members, rows) {
		state.Nodes = append(state.Nodes, cluster.Node{Name: name, Online: true, Silent: true})
	}
	p.silences.AddTo(&state)
	return len(state.Nodes), len(state.Nodes) > 0 && state.Nodes[0].WaitsForStorage
}

func (p *silentPair) restart(after time.Duration) {
	saved, err := p.silences.Memory()
	if err != nil {
		p.t.Fatal(err)
	}

	p.now = p.now.Add(after)
	p.silences = NewSilences(func() time.Time { return p.now })
	if err := p.silences.Restore(saved); err != nil {
		p.t.Fatal(err)
	}
}

func (p *silentPair) setUptime(uptime int64, nodes ...string) {
	for _, name := range nodes {
		p.uptimes[name] = pve.Int{V: uptime, Known: uptime > 0}
	}
}

func TestASilenceContinuesAtOnceAfterAGapUnlessTheUptimeIsNew(t *testing.T) {
	for name, tt := range map[string]struct {
		gap  func(*silentPair)
		want int
	}{
		"a restart":                      {func(p *silentPair) { p.restart(time.Minute) }, 2},
		"the clock is set back":          {func(p *silentPair) { p.restart(-2 * time.Hour) }, 2},
		"the API has no quorum":          {func(p *silentPair) { p.silences.Observe(pve.Members{Name: "lab"}, nil) }, 2},
		"Proxmox VE drops the uptimes":   {func(p *silentPair) { p.restart(time.Minute); p.setUptime(0, "pve1", "pve2") }, 2},
		"one node reports again":         {func(p *silentPair) { p.restart(time.Minute); p.setUptime(2000, "pve1") }, 1},
		"one node is removed":            {func(p *silentPair) { p.restart(time.Minute); delete(p.uptimes, "pve1") }, 1},
		"the storage is repaired":        {func(p *silentPair) { p.restart(time.Minute); p.setUptime(2000, "pve1", "pve2") }, 0},
		"both nodes have rebooted since": {func(p *silentPair) { p.restart(time.Hour); p.setUptime(60, "pve1", "pve2") }, 0},
	} {
		p := &silentPair{t: t, now: time.Unix(1_800_000_000, 0), uptimes: map[string]pve.Int{}}
		p.silences = NewSilences(func() time.Time { return p.now })
		p.setUptime(1000, "pve1", "pve2")
		for range 18 {
			p.scrape()
		}

		tt.gap(p)
		if silent, together := p.scrape(); silent != tt.want || together != (tt.want > 0) {
			t.Errorf("%s: %d nodes are silent, want %d; together: %t", name, silent, tt.want, together)
		}
	}
}
