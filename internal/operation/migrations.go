package operation

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/ui"
)

// progressLimit is the time limit for reading the progress of migrations, so that this cannot hold up the wait that shows it.
const progressLimit = 5 * time.Second

// A MigrationReporter sends the progress of migrations as events. It returns no errors, because no decision of an operation depends on
// it.
type MigrationReporter struct {
	cluster  *Cluster
	report   Reporter
	follower migration.Follower
	ended    map[string]bool // by UPID

	nodes     []cluster.Node // the nodes as ReportTask has last read them; nil if they are unknown
	nodesRead time.Time
}

// MigrationReporter returns a MigrationReporter that sends its events to log.
func (c *Cluster) MigrationReporter(log *EventLog) *MigrationReporter {
	return &MigrationReporter{
		cluster:   c,
		nodesRead: c.Clock.Now(), // delay the first read: the checks before the migration have just seen its nodes online
		report:    log.Reporter,
		follower:  migration.Follower{API: c.Nodes.API, Now: c.Clock.Now, Sample: newMigrationSampler(c).sample},
		ended:     map[string]bool{},
	}
}

// Report sends a progress event for each of the migration tasks. A migration that has ended gets only one such event.
func (m *MigrationReporter) Report(ctx context.Context, tasks []pve.Task, s cluster.State) {
	limited, cancel := context.WithTimeout(ctx, progressLimit)
	defer cancel()
	tasks = slices.DeleteFunc(slices.Clone(tasks), func(t pve.Task) bool { return m.ended[t.UPID] })
	all := m.follower.Read(limited, tasks, s)
	if ctx.Err() != nil {
		return
	}
	for _, p := range all {
		m.ended[p.UPID] = p.Ended()
		m.report.Send(ui.Event{Event: ui.EventProgress, Node: p.Source, UPID: p.UPID, Text: p.String(), Migration: &p})
	}
}

// ReportTask is Report for one task of a guest. It ignores a task that does not migrate the guest itself, such as hamigrate, which only
// sends a request to the HA manager.
func (m *MigrationReporter) ReportTask(ctx context.Context, upid string, status TaskStatus, g pve.Guest) {
	id, err := pve.ParseUPID(upid)
	if err != nil || !id.Type.MigratesGuest() {
		return
	}
	task := pve.Task{
		UPID:      upid,
		Node:      id.Node,
		Type:      id.Type,
		ID:        pve.Text(id.ID),
		StartTime: pve.Int{V: id.Start.Unix(), Known: true},
		Status:    pve.Text(status.Exit),
	}
	m.readNodes(ctx, id.Node)
	m.Report(ctx, []pve.Task{task}, cluster.State{Guests: []pve.Guest{g}, Nodes: m.nodes, Quorate: new(m.nodes != nil)})
}

// nodesInterval is the time between two reads of the nodes during a migration.
const nodesInterval = 10 * time.Second

// readNodes asks the source node of a migration which nodes are online, at most once in nodesInterval. If that node has no quorum or
// does not answer, m.nodes becomes nil.
func (m *MigrationReporter) readNodes(ctx context.Context, source string) {
	if m.cluster.Clock.Now().Sub(m.nodesRead) < nodesInterval {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, progressLimit)
	defer cancel()
	members, err := pve.ReadMembers(ctx, m.cluster.Nodes.API(source))
	m.nodesRead = m.cluster.Clock.Now()
	m.nodes = nil
	if err != nil || !members.Quorate {
		return
	}

	for _, n := range members.Nodes {
		m.nodes = append(m.nodes, cluster.Node{Name: n.Name, Online: n.Online.V})
	}
}
