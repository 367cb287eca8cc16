package status

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

const (
	// exporterTimeout is longer than the default scrape timeout of the exporter, which answers within that time even if its sources hang.
	exporterTimeout = 12 * time.Second
	// localFileTimeout limits a read from the cluster file system, so that the verdict is not delayed for long if that hangs.
	localFileTimeout = time.Second
	// maxAnswerAge is the age at which an answer of the exporter is outdated.
	maxAnswerAge = 30 * time.Second
)

// A LocalNode is the node on which the command runs.
type LocalNode struct {
	Members pve.Members // the members as this node sees them; only the field Node is required
	Shell   nodes.Shell
	Now     func() time.Time
}

// ReadLocal returns the verdict of the exporter on this node. The report is sufficient for Text and OK, but lacks most fields of the JSON
// output. ReadLocal fails if the exporter does not answer, or if it finds no problem but cannot rule one out. The caller must then use
// Read.
func ReadLocal(ctx context.Context, n LocalNode, accept ...string) (*Report, error) {
	exporter, answer, err := n.askExporter(ctx, accept)
	if err != nil {
		return nil, err
	}

	r := reportOf(answer)
	r.At = r.At.In(n.Now().Location())
	if err := checkConclusive(r, answer.Gaps); err != nil {
		return nil, err
	}
	if err := n.checkNoStart(ctx); err != nil {
		return nil, err
	}
	if r.OK() {
		if err := n.checkNoCrash(ctx, answer.Guests); err != nil {
			return nil, err
		}
		if err := n.checkNoShutdown(ctx); err != nil {
			return nil, err
		}
	}

	r.exporters = map[string]*nodes.Exporter{answer.Node: &exporter}
	r.linkRunbooks([]pve.Members{n.Members})
	n.readFiles(ctx, r)
	return r, nil
}

// askExporter returns a current answer of the exporter of this node.
func (n LocalNode) askExporter(ctx context.Context, accept []string) (exporter nodes.Exporter, answer nodestatus.Answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, exporterTimeout)
	defer cancel()

	process, err := n.Shell.Run(ctx, nodes.ExporterProcess())
	if nodes.ExitedWith(err, 1) {
		return exporter, answer, errors.New("the exporter does not run")
	}
	if err != nil {
		return exporter, answer, fmt.Errorf("find the exporter: %w", err)
	}

	path := nodestatus.Path
	if len(accept) > 0 {
		path += "?" + url.Values{nodestatus.AcceptParameter: accept}.Encode()
	}
	exporter = nodes.FindExporter(ctx, n.Shell, process.Stdout)
	out, err := exporter.ReadPage(ctx, path, exporterTimeout)
	if err != nil {
		return exporter, answer, fmt.Errorf("the exporter has no verdict: %w", err)
	}
	if err := json.Unmarshal([]byte(out.Stdout), &answer); err != nil {
		return exporter, answer, fmt.Errorf("the answer of the exporter is not valid: %w", err)
	}

	switch {
	case answer.Format != nodestatus.Format:
		return exporter, answer, errors.New("the exporter is of another release")
	case answer.Node != n.Members.Node:
		return exporter, answer, fmt.Errorf("the exporter is that of node %q, not of %s", answer.Node, n.Members.Node)
	case n.Now().Sub(answer.At).Abs() > maxAnswerAge:
		return exporter, answer, errors.New("the answer of the exporter is outdated")
	}
	return exporter, answer, nil
}

// reportOf converts the answer of an exporter into a report that has the fields that Text needs.
func reportOf(a nodestatus.Answer) *Report {
	r := &Report{
		At:         a.At,
		Cluster:    a.Cluster,
		Operations: a.Operations,
		Migrations: a.Migrations,
		Risks:      a.Risks,
		NotRead:    slices.Concat(a.Gaps, a.NotRead),
		Pager:      &cluster.AlertState{}, // not nil: an exporter gives a verdict only if it has a source of alerts
		answer:     &a,
	}

	for _, p := range a.Problems {
		r.Details = append(r.Details, p.Problem)
	}
	r.Problems, r.Unknown = cluster.Sentences(r.Details)
	r.Next, _ = cluster.Sentences(r.Risks)

	if a.Tasks != nil {
		r.SourceNode = a.Node
		r.Running = a.Tasks.Running
		r.Failed = a.Tasks.Failed
	}
	for _, g := range a.Guests {
		r.state.Guests = append(r.state.Guests, pve.Guest{VMID: g.ID.VMID, Kind: g.ID.Kind, Name: g.Name, Lock: g.Lock})
	}
	return r
}

// checkConclusive returns nil if the exporter's answer can decide the exit code. It can if the exporter has found a problem, or has
// read all that is needed to call the cluster healthy. The risk of a node loss is not conclusive, because the exporter has less data
// for its forecast than Read has.
func checkConclusive(r *Report, gaps []string) error {
	switch {
	case len(r.Problems) > 0:
		return nil
	case len(r.Unknown) > 0:
		return errors.New("this is unknown to the exporter: " + r.Unknown[0])
	case len(gaps) > 0:
		return errors.New("the exporter can miss a problem: " + gaps[0])
	case !r.OK():
		return errors.New("the exporter cannot confirm that the cluster survives the loss of a node")
	}
	return nil
}

// checkNoShutdown returns an error if `quorate shutdown` may have stopped guests. The exporter can miss that: it learns of a shutdown from
// a pager, but not from the user's own Prometheus.
func (n LocalNode) checkNoShutdown(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, localFileTimeout)
	defer cancel()

	unfinished, err := shutdown.IsUnfinished(ctx, n.Shell)
	if err != nil {
		return fmt.Errorf("read the state of `quorate shutdown`: %w", err)
	}
	if unfinished {
		return errors.New("`quorate shutdown`, or the start after it, is not complete")
	}
	return nil
}

// readFiles adds what the exporter does not read: the drills, and the receivers to which the pager of this node cannot send.
func (n LocalNode) readFiles(ctx context.Context, r *Report) {
	ctx, cancel := context.WithTimeout(ctx, localFileTimeout)
	defer cancel()

	undelivered, err := readUndelivered(ctx, n.Shell, n.Members.Node)
	if err != nil {
		r.NotRead = append(r.NotRead, err.Error())
	}
	var warnings []string
	for _, u := range undelivered {
		warnings = append(warnings, verdict.UndeliveredRisk(u).Sentence())
	}
	r.Next = append(warnings, r.Next...)

	if err := readDrills(ctx, n.Shell, r); err != nil {
		r.NotRead = append(r.NotRead, "the last drills: "+err.Error())
	}
}

// sourceSection names the exporter that the report comes from, and what it could not read.
func (r *Report) sourceSection() (s verdict.Section) {
	if r.answer == nil {
		return s
	}

	s = verdict.Section{Title: "Source", Text: "the exporter of " + r.answer.Node + "; `quorate status --direct` asks each node"}
	if r.unit != "" {
		s.Text = r.unit + ", which reads the API with a token"
	}
	s.Lines = r.notReadLines()
	return s
}
