package status

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

// A Report is the current state of a cluster. Values that could not be read are missing.
type Report struct {
	At       time.Time `json:"at"`
	Cluster  string    `json:"cluster"`
	Problems []string  `json:"problems"`          // a sentence each, causes first
	Unknown  []string  `json:"unknown,omitempty"` // values that the health depends on and that could not be read
	NotRead  []string  `json:"notRead,omitempty"` // other values that could not be read

	// Monitoring says why no alert can get out. Only an exporter with a token reports that.
	Monitoring string `json:"monitoring,omitempty"`

	// Operations are the long operations that have not ended, and those whose result the user has not seen yet.
	Operations []Operation `json:"operations,omitempty"`

	Answers []cluster.Answer `json:"voices"` // of the nodes in the cluster file
	// The following values come from one node with quorum. Without quorum, most of them are missing, because a node then has only
	// outdated values of the others.
	SourceNode string         `json:"toldBy,omitempty"`
	Votes      *pve.Votes     `json:"votes,omitempty"`
	Nodes      []cluster.Node `json:"nodes,omitempty"`
	HA         *HA            `json:"ha,omitempty"`
	Ceph       *cluster.Ceph  `json:"ceph,omitempty"`
	Locked     []string       `json:"lockedGuests,omitempty"`
	Running    []Task         `json:"runningTasks,omitempty"`
	Failed     []Task         `json:"failedTasks,omitempty"` // in the last 24 hours
	Losses     []Loss         `json:"losses,omitempty"`
	Next       []string       `json:"next,omitempty"` // risks that are no problem yet

	// Migrations are the running migrations, and the latest of those that have succeeded in the last two minutes.
	Migrations []migration.Progress `json:"migrations,omitempty"`

	// Drills has the last results of each kind of drill that has run. It is nil if they could not be read.
	Drills []Drill `json:"drills,omitzero"`

	// Details has the entries of Problems and Unknown as structured data, in the order of the text. Risks has those of Next.
	Details []cluster.Problem   `json:"details,omitempty"`
	Risks   []cluster.Problem   `json:"risks,omitempty"`
	Pager   *cluster.AlertState `json:"pager,omitempty"` // the alerts; missing if no pager was read

	state     cluster.State
	exporters map[string]*nodes.Exporter // the exporters that work, by node
	answer    *nodestatus.Answer         // nil unless the report is from an exporter
	unit      string                     // of that exporter, if it has only a token
}

// An HA is the state of the HA manager.
type HA struct {
	Master         string   `json:"master,omitempty"`
	Arming         string   `json:"arming"`
	Services       int      `json:"services"`
	NotAsRequested []string `json:"amiss,omitempty"` // guests that are not in the requested state, a sentence each
}

// A Task is a task of Proxmox VE.
type Task = nodestatus.Task

// A Loss says whether the cluster survives the loss of a node.
type Loss struct {
	Node      string   `json:"node"`
	Tolerated bool     `json:"bearable"`
	Reasons   []string `json:"reasons,omitempty"` // why the loss is not tolerated
}

// OK reports whether the cluster is healthy and survives the loss of any node. It decides the exit code, which scripts check before they
// take a node down. So the risk of a node loss makes it false too, unless the user has accepted that risk.
func (r *Report) OK() bool {
	return len(r.Details) == 0 && !r.isLossARisk() && !r.isLossUnknown() && r.Monitoring == "" && len(r.gaps()) == 0
}

func (r *Report) isLossARisk() bool {
	notTolerated := func(p cluster.Problem) bool {
		isOpenRisk := p.Code == cluster.NodeLossNotTolerated && !p.Accepted
		return isOpenRisk || p.Code == cluster.FailoverUnknown
	}
	return slices.ContainsFunc(r.Risks, notTolerated)
}

func (r *Report) isLossUnknown() bool { return r.answer != nil && r.answer.UnknownLoss != "" }

// State returns all that was read.
func (r *Report) State() cluster.State { return r.state }

// fill judges the state that was read, and sets the exported fields from it. The Ceph health checks in accept count as muted.
func (r *Report) fill(accept []string) {
	s := r.state
	found := verdict.Of(s.Accept(accept))
	r.Details = found.Problems
	r.Problems, r.Unknown = cluster.Sentences(found.Problems)
	r.Risks = found.Risks
	r.Next, _ = cluster.Sentences(found.Risks)

	r.Pager = s.AlertState
	r.Votes = s.Votes
	r.Nodes = s.Nodes
	if s.HA != nil {
		r.HA = &HA{Master: s.HA.Master, Arming: s.HA.Arming, Services: len(s.HA.Services)}
		for _, l := range verdict.NotAsRequested(s) {
			r.HA.NotAsRequested = append(r.HA.NotAsRequested, l.Name+" "+l.Text)
		}
	}
	if s.Ceph.Runs() {
		r.Ceph = s.Ceph
	}

	for _, g := range s.Guests {
		if g.Lock.IsSet() {
			r.Locked = append(r.Locked, fmt.Sprintf("%s (%s)", g.SID(), g.Lock))
		}
	}

	for _, l := range forecast.Losses(s) {
		if l.Unknown == "" {
			r.Losses = append(r.Losses, Loss{
				Node:      l.Node,
				Tolerated: len(l.Reasons) == 0,
				Reasons:   operation.Unaccepted(l.Reasons, nil).Texts(),
			})
		}
	}
}
