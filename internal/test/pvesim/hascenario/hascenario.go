// Package hascenario reads scenarios that were recorded with the simulator of pve-ha-manager, which runs the real CRM and LRM.
//
// In a folder of scenarios, NAME.jsonl.gz has the answers of the API after each step, and index.json has what happened.
package hascenario

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Resolution is the time between two steps, in seconds.
const Resolution = 20

// A Scenario is one run of the simulator.
type Scenario struct {
	Name       string                `json:"-"`
	Commands   []Interval            `json:"commands"`
	Fenced     []Interval            `json:"fence_ack"`
	Recoveries []Recovery            `json:"recoveries"`
	Recovering map[string][]Interval `json:"recovery_spans"`
	Fencing    map[string][]Interval `json:"fence_spans"`
	Verdict    string                `json:"verdict"`
	Nodes      map[string][]Interval `json:"node_state_intervals"`
	Services   map[string][]Interval `json:"service_state_intervals"`
	Masters    []Interval            `json:"master_intervals"`
	Quorate    []Interval            `json:"quorate_intervals"` // "1" or "0"
	Armed      []Interval            `json:"armed_intervals"`
	Running    map[string][]Interval `json:"running_intervals"`
	Steps      []Step                `json:"-"`
}

// A Recovery is a guest that the HA manager gave to another node.
type Recovery struct {
	SID, From, To string
	Recovered     int64  `json:"recover_t"`
	Running       *int64 `json:"running_t"` // nil if it did not run there
	Seconds       *int64 // from the loss of the node until it ran, nil if unknown
}

// An Interval is a value from one step to another, both included, in seconds since the start.
type Interval struct {
	Value    string
	From, To int64
}

// UnmarshalJSON reads [VALUE, FROM, TO], [FROM, TO] and [TIME, VALUE].
func (i *Interval) UnmarshalJSON(text []byte) error {
	var fields []json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	var times []int64
	for _, field := range fields {
		var t int64
		if string(field) != "null" && json.Unmarshal(field, &t) == nil {
			times = append(times, t)
		} else if err := json.Unmarshal(field, &i.Value); err != nil {
			return err
		}
	}
	if len(times) == 3 {
		i.Value = fmt.Sprint(times[0])
		times = times[1:]
	}
	if len(times) == 0 {
		return fmt.Errorf("%s has no time", text)
	}
	i.From, i.To = times[0], times[len(times)-1]
	return nil
}

// At returns the value at t, "" if there is none.
func At(list []Interval, t int64) string {
	for _, i := range list {
		if i.From <= t && t <= i.To {
			return i.Value
		}
	}
	return ""
}

// A Step is the state after one round of all daemons.
type Step struct {
	T, Time   int64
	Current   json.RawMessage     // /cluster/ha/status/current
	Status    json.RawMessage     `json:"manager_status"` // /cluster/ha/status/manager_status
	Resources map[string]Resource // if they changed
	Quorate   int

	// Only in the first step, and not in all recordings.
	Datacenter Datacenter
	Rules      string `json:"rules_cfg"`
	Groups     string `json:"groups_cfg"`
}

// Answered reports whether a node was there to answer.
func (s Step) Answered() bool { return len(s.Current) > 0 && string(s.Current) != "null" }

// A Resource is an entry of resources.cfg, and the node that has the configuration of its guest.
type Resource struct {
	State, Node string
	MaxRestart  int `json:"max_restart"`
	MaxRelocate int `json:"max_relocate"`
}

// Datacenter is datacenter.cfg.
type Datacenter struct {
	HA struct {
		ShutdownPolicy string `json:"shutdown_policy"`
	}
	CRS map[string]json.RawMessage
}

// Read returns the scenarios of a folder, sorted by name.
func Read(t testing.TB, dir string) (all []Scenario) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "index.json"))
	if err != nil {
		t.Fatal(err)
	}
	var index map[string]Scenario
	if err := json.Unmarshal(text, &index); err != nil || len(index) == 0 {
		t.Fatalf("%s/index.json has %d scenarios, %v", dir, len(index), err)
	}
	for _, name := range slices.Sorted(maps.Keys(index)) {
		s := index[name]
		s.Name = name
		if s.Steps, err = readSteps(filepath.Join(dir, name+".jsonl.gz")); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, lists := range []map[string][]Interval{s.Nodes, s.Services, s.Running} {
			for _, list := range lists {
				slices.SortFunc(list, func(a, b Interval) int { return cmp.Compare(a.From, b.From) })
			}
		}
		all = append(all, s)
	}
	return all
}

func readSteps(file string) (steps []Step, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	unpacked, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}
	for values := json.NewDecoder(unpacked); ; {
		var step Step
		switch err := values.Decode(&step); {
		case errors.Is(err, io.EOF) && len(steps) > 0:
			return steps, nil
		case err != nil:
			return nil, fmt.Errorf("step %d: %w", len(steps)+1, err)
		}
		steps = append(steps, step)
	}
}
