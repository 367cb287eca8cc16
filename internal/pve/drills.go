package pve

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// DrillsFile is the file below /etc/pve with the results of the last runs of `quorate drill`.
const DrillsFile = "quorate-drills.json"

// Results of a drill.
const (
	DrillPassed     = "passed"
	DrillFailed     = "failed"
	DrillUnfinished = "unfinished" // the drill still runs, was interrupted or killed, or ended with an error
)

// Values of DrillRun.Writes.
const (
	WritesMeasured    = "measured"
	WritesNotMeasured = "not-measured"
)

// A DrillRun is one run of a drill.
type DrillRun struct {
	At     time.Time `json:"at"` // its end, or its start if it is unfinished
	Result string    `json:"result"`
	What   string    `json:"what,omitempty"` // what the drill took down, such as "pve3" or "osd.4 of pve2"
	Way    string    `json:"way,omitempty"`  // how the drill took a node down, such as hard or shutdown
	// Writes says whether the drill timed writes to Ceph and read them back. It is "" for a drill of a link, for an unfinished drill, and
	// in the records of earlier releases.
	Writes         string `json:"writes,omitempty"`
	WhyNotMeasured string `json:"whyNotMeasured,omitempty"`
}

// A DrillRecord has the last run and the last passed run of one kind of drill.
type DrillRecord struct {
	Drill  string    `json:"drill"` // golden-path, node-down, osd, network, storage
	Last   DrillRun  `json:"last"`
	Passed *DrillRun `json:"lastPassed,omitempty"`
}

// isValid reports whether the record has a name and its times, and is consistent: Passed must be set if the last run has passed, and must
// itself be a run that has passed.
func (r DrillRecord) isValid() bool {
	switch {
	case r.Drill == "", r.Last.At.IsZero():
		return false
	case r.Passed == nil:
		return r.Last.Result != DrillPassed
	}
	return r.Passed.Result == DrillPassed && !r.Passed.At.IsZero()
}

// Drills has a record for each kind of drill that has run, sorted by name.
type Drills []DrillRecord

// With returns a copy of the records in which run is the last run of its drill.
func (all Drills) With(drill string, run DrillRun) Drills {
	record := DrillRecord{Drill: drill, Last: run}
	var out Drills
	for _, r := range all {
		if r.Drill == drill {
			record.Passed = r.Passed
		} else {
			out = append(out, r)
		}
	}
	if run.Result == DrillPassed {
		record.Passed = &run
	}
	out = append(out, record)
	slices.SortFunc(out, func(a, b DrillRecord) int { return strings.Compare(a.Drill, b.Drill) })
	return out
}

// ParseDrills reads the text of DrillsFile. Pass "" for a missing file: the result is then empty, but not nil.
func ParseDrills(text string) (Drills, error) {
	if text == "" {
		return Drills{}, nil
	}
	damaged := func(why any) error {
		return fmt.Errorf("%s/%s is damaged (%v); the next drill replaces it", DefaultFilesRoot, DrillsFile, why)
	}
	var all Drills
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		return nil, damaged(err)
	}
	seen := map[string]bool{}
	for _, r := range all {
		if seen[r.Drill] || !r.isValid() {
			return nil, damaged(fmt.Sprintf("record %q", r.Drill))
		}
		seen[r.Drill] = true
	}
	return append(Drills{}, all...), nil
}
