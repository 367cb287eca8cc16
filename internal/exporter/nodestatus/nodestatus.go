// Package nodestatus defines the JSON that an exporter serves to commands on the same machine. It is a package of its own because both
// need these types, and the exporter must not import the packages of commands. It does no I/O.
package nodestatus

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/ui/progress"
)

const (
	// Path is where an exporter serves its Answer. A complete verdict needs certain collectors and a pager. If the exporter lacks one of
	// them, the HTTP status is 503.
	Path = "/-/status"
	// AcceptParameter is the URL parameter for a Ceph health check that should not count as a problem. It can be repeated.
	AcceptParameter = "accept"
	// LoseParameter is the URL parameter that asks for a Forecast. Each value is a node or an OSD, and all fail together. One empty value
	// stands for each node in turn.
	LoseParameter = "lose"
	// Format is the version of Answer. Increase it if `quorate status` of another release would misread the JSON.
	Format = 2
)

// An Answer has the problems and risks that an exporter has found, and the other data that `quorate status` prints.
type Answer struct {
	Format  int       `json:"format"`
	At      time.Time `json:"at"`
	Node    string    `json:"node"`
	Cluster string    `json:"cluster"`

	Problems []Problem         `json:"problems"`
	Risks    []cluster.Problem `json:"risks"`
	// Gaps are the reasons why Problems can be incomplete.
	Gaps []string `json:"gaps"`

	Sections   []verdict.Section    `json:"sections"`
	Guests     []Guest              `json:"guests"`
	Operations []progress.Operation `json:"operations"`
	Migrations []migration.Progress `json:"migrations"`
	Tasks      *Tasks               `json:"tasks"`   // nil if they were not read
	NotRead    []string             `json:"notRead"` // what could not be read, but does not affect the verdict

	// Only an exporter with a token sets the next fields.
	LacksAccess bool     `json:"lacksAccess,omitempty"` // it reads no node, because of its token or a certificate
	UnreadDisks []string `json:"unreadDisks,omitempty"` // the nodes whose pools or disks are not read yet
	Monitoring  string   `json:"monitoring,omitempty"`  // why no alert can get out
	UnknownLoss string   `json:"unknownLoss,omitempty"` // why it is unknown whether the cluster survives the loss of a node

	Forecast *Forecast `json:"forecast,omitempty"` // nil without LoseParameter
}

// A Forecast has the answers for `quorate what-if`. They ignore a name that does not exist or is down, so the client must check the names.
type Forecast struct {
	HasQuorum bool              `json:"hasQuorum"` // without it, there are no answers
	Answers   []forecast.Answer `json:"answers"`
	Nodes     []cluster.Node    `json:"nodes"`
	HasNoCeph bool              `json:"hasNoCeph"`
	OSDsUp    map[int]bool      `json:"osdsUp"` // nil if Ceph was not read

	GuestsReadAt time.Time `json:"guestsReadAt,omitzero"` // when the oldest configuration of an HA guest was read
}

// A Problem is a cluster.Problem with its note as finished text. The client cannot make the note itself, because the note depends on fields
// that are not in the JSON.
type Problem struct {
	cluster.Problem
	NoteText string `json:"note"`
}

// A Guest has the data of a guest that `quorate status` needs to print tasks and locks, and to rule out a crash.
type Guest struct {
	ID   pve.GuestID   `json:"id"`
	Name string        `json:"name"`
	Lock pve.GuestLock `json:"lock,omitempty"`
	// OffOn is the node of a guest without HA that is off on another node. The exporter cannot see whether such a guest has crashed.
	OffOn string `json:"offOn,omitempty"`
}

// Tasks has the running tasks, and the tasks that have failed in the last 24 hours, each newest first.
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

// SelectTasks picks the running and the recently failed tasks from the rows of /cluster/tasks.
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
