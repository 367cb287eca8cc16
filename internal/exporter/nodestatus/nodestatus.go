// Package nodestatus has the answer that an exporter gives to `quorate status` on its node. It is a package of its own, because
// the exporter must not import commands. It does no I/O.
package nodestatus

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/ui/progress"
)

const (
	// Path is where an exporter serves its Answer. The status is 503 if the exporter cannot judge the cluster.
	Path = "/-/status"
	// AcceptParameter names a health check of Ceph that is no problem. It can be repeated.
	AcceptParameter = "accept"
	// Format changes if a reader of another release would misread an Answer.
	Format = 1
)

// An Answer is the verdict of an exporter, and the rest of the text of `quorate status`.
type Answer struct {
	Format  int       `json:"format"`
	At      time.Time `json:"at"`
	Node    string    `json:"node"`
	Cluster string    `json:"cluster"`

	Problems []Problem         `json:"problems"`
	Risks    []cluster.Problem `json:"risks"`
	// Gaps are the reasons why Problems can be incomplete.
	Gaps []string `json:"gaps"`

	Sections   []cluster.Section    `json:"sections"`
	Guests     []Guest              `json:"guests"`
	Operations []progress.Operation `json:"operations"`
	Migrations []migration.Progress `json:"migrations"`
	Tasks      *Tasks               `json:"tasks"`   // nil if they were not read
	NotRead    []string             `json:"notRead"` // values that the health does not depend on
}

// A Problem has its note as text, because that depends on fields that JSON does not have.
type Problem struct {
	cluster.Problem
	NoteText string `json:"note"`
}

// A Guest has what the list of tasks and locks needs.
type Guest struct {
	ID   pve.GuestID   `json:"id"`
	Name string        `json:"name"`
	Lock pve.GuestLock `json:"lock,omitempty"`
}

// Tasks are those that run, and those that have failed in the last 24 hours. The newest are first.
type Tasks struct {
	Running []Task `json:"running"`
	Failed  []Task `json:"failed"`
}

// A Task is a task of Proxmox VE.
type Task struct {
	UPID   string    `json:"upid"`
	Node   string    `json:"node"`
	Type   string    `json:"type"`
	ID     string    `json:"id,omitempty"`
	Start  time.Time `json:"start"`
	End    time.Time `json:"end,omitzero"`     // zero while it runs, or if the list lacks it
	Status string    `json:"status,omitempty"` // "" while it runs
}

// LastChange returns the end of a task, or its start if no end is known.
func LastChange(t Task) time.Time {
	if t.End.IsZero() {
		return t.Start
	}
	return t.End
}

// SelectTasks returns the Tasks among the rows of /cluster/tasks.
func SelectTasks(rows []pve.Task, now time.Time) (tasks Tasks) {
	newestFirst := func(a, b pve.Task) int { return int(b.StartTime.V - a.StartTime.V) }
	for _, t := range slices.SortedStableFunc(slices.Values(rows), newestFirst) {
		row := Task{
			UPID:   t.UPID,
			Node:   t.Node,
			Type:   string(t.Type),
			ID:     string(t.ID),
			Start:  time.Unix(t.StartTime.V, 0),
			Status: string(t.Status),
		}
		if t.EndTime.Known {
			row.End = time.Unix(t.EndTime.V, 0)
		}

		switch {
		case t.Runs():
			tasks.Running = append(tasks.Running, row)
		case t.Failed() && now.Sub(LastChange(row)) < 24*time.Hour:
			tasks.Failed = append(tasks.Failed, row)
		}
	}
	return tasks
}
