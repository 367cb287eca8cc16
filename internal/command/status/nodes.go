package status

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve/migration"
)

// A nodeReport is what the exporter and the pager of one node report.
type nodeReport struct {
	halted         []cluster.HaltedVM
	migrations     []migration.Sample
	disks          []cluster.Disk
	pools          []cluster.LocalPool
	failedServices []cluster.FailedService
	normal         *normal.Settings // nil unless the alerts file was read on this node
	failedRoots    []string
	rootUse        float64 // 0 if unknown
	zfsCache       map[string]int64
	boots          []cluster.Boot
	failures       []cluster.GuestFailure
	networks       []cluster.Network
	badPorts       []cluster.BadPort
	undelivered    []cluster.Undelivered
	pager          *cluster.AlertState
	pagerErr       error // why the pager could not be read, if the node has or may have one
	notRead        []string
	unchecked      []string // see cluster.State.Unchecked
	blind          []cluster.BlindExporter
	exporter       *nodes.Exporter // nil if none runs
	noExporter     bool            // no exporter is installed
}

// readFromNodes reads the exporter and the pager of each node over SSH. It skips the nodes that did not answer in askNode.
func readFromNodes(ctx context.Context, c *operation.Cluster, r *Report) {
	var names []string
	for _, a := range r.Answers {
		if isReadable(a, c.Name) {
			names = append(names, a.Node)
		}
	}

	var own *cluster.AlertState
	var ownErr error
	if c.Prometheus != "" {
		own, ownErr = readOwnPrometheus(ctx, c.Prometheus, c.Name)
	}

	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	reports, _ := parallel.Map(names, func(node string) (report nodeReport, _ error) {
		if sshWorks := report.readPager(ctx, c, node); sshWorks {
			report.readExporter(ctx, c.Nodes.Shell(node), node)
			if node == r.SourceNode {
				report.readAlertsFile(ctx, c, node)
			}
		}
		return report, nil // the errors are in the report
	})

	// A guest can go off without a task, for example in a crash, and a storage can hang. A pager reports both. If there is no pager, ask
	// the exporters.
	s := &r.state
	if !slices.ContainsFunc(reports, func(n nodeReport) bool { return n.pager != nil }) {
		readEnded(ctx, s, names, reports)
		readSilences(ctx, s, names, reports)
	}
	r.addNodeReports(names, reports)

	// The user's own Prometheus replaces the pagers as the source of the alerts.
	part := cluster.PartPager
	pagers, errs := pagersOf(s, reports)
	if c.Prometheus != "" {
		part = cluster.PartAlerts
		pagers = []*cluster.AlertState{own}
		errs = []error{ownErr}
	}
	s.SetAlertState(prom.Best(pagers))
	if s.AlertState == nil || ownErr != nil {
		s.Unread[part] = prom.OneLine(errors.Join(errs...))
	}
}

// addNodeReports adds all that the nodes report, except their alerts. names has the node of each report.
func (r *Report) addNodeReports(names []string, reports []nodeReport) {
	s := &r.state
	var withoutExporter []string
	r.exporters = map[string]*nodes.Exporter{}
	s.RootUse = map[string]float64{}
	s.Headroom.ZFSCache = map[string]int64{}
	for i, report := range reports {
		if report.blind == nil {
			r.exporters[names[i]] = report.exporter
		}
		if report.normal != nil {
			s.SetNormal(*report.normal)
		}
		if report.noExporter {
			withoutExporter = append(withoutExporter, names[i])
		}

		s.Blind = append(s.Blind, report.blind...)
		s.Halted = append(s.Halted, report.halted...)
		r.Migrations = migration.WithSamples(r.Migrations, report.migrations, s)
		s.Disks = append(s.Disks, report.disks...)
		s.LocalPools = append(s.LocalPools, report.pools...)
		s.FailedServices = append(s.FailedServices, report.failedServices...)
		s.FailedRoots = append(s.FailedRoots, report.failedRoots...)
		s.RootUse[names[i]] = report.rootUse
		maps.Copy(s.Headroom.ZFSCache, report.zfsCache)
		s.Boots = append(s.Boots, report.boots...)
		s.GuestFailures = append(s.GuestFailures, report.failures...)
		s.Networks = append(s.Networks, report.networks...)
		s.BadPorts = append(s.BadPorts, report.badPorts...)
		s.Undelivered = append(s.Undelivered, report.undelivered...)
		s.Unchecked = append(s.Unchecked, report.unchecked...)
		r.NotRead = append(r.NotRead, report.notRead...)
	}

	if withoutExporter != nil {
		text := exporterFacts + " of " + strings.Join(withoutExporter, ", ") + ": `quorate setup` installs the exporter that reads them"
		r.NotRead = append(r.NotRead, text)
		s.Unchecked = append(s.Unchecked, text)
	}
}

// pagersOf returns the pager and the error of each report; both can be nil. The pagers of online nodes are first, because a pager that
// is cut off from the cluster sees only its own node.
func pagersOf(s *cluster.State, reports []nodeReport) (pagers []*cluster.AlertState, errs []error) {
	for _, report := range reports {
		errs = append(errs, report.pagerErr)
		if n, _ := s.Node(pagerNode(report)); n.Online {
			pagers = append([]*cluster.AlertState{report.pager}, pagers...)
		} else {
			pagers = append(pagers, report.pager)
		}
	}
	return pagers, errs
}

func pagerNode(report nodeReport) string {
	if report.pager == nil {
		return ""
	}
	return report.pager.Node
}

// readPager reads the alerts of a node's pager, and the receivers that get no messages. It reports whether SSH works.
func (n *nodeReport) readPager(ctx context.Context, c *operation.Cluster, node string) bool {
	shell := c.Nodes.Shell(node)
	_, err := nodes.Read(ctx, shell, pager.AlertmanagerUnitFile)
	if errors.Is(err, fs.ErrNotExist) {
		return true
	}
	if _, ran := errors.AsType[*nodes.CommandError](err); ran {
		n.pagerErr = fmt.Errorf("%s may have one, and its unit cannot be read: %w", node, err)
		return true
	}

	if err != nil {
		n.skip(fmt.Sprintf("the exporter and the pager of %s, if it has them: %v", node, err))
		n.pagerErr = fmt.Errorf("%s may have one, and SSH to it fails: %w", node, err)
		return false
	}

	if n.pager, err = remote.ReadOnly(shell).Problems(ctx, c.Name); err != nil {
		n.pagerErr = fmt.Errorf("%s: %w", node, err)
	} else {
		n.pager.Node = node
	}
	if n.undelivered, err = readUndelivered(ctx, shell, node); err != nil {
		n.skip(err.Error())
	}
	return true
}

// readUndelivered reads the receivers to which the pager of a node cannot send.
func readUndelivered(ctx context.Context, shell nodes.Shell, node string) (all []cluster.Undelivered, err error) {
	text, err := nodes.Read(ctx, shell, pager.UndeliveredFile)
	if errors.Is(err, fs.ErrNotExist) { // the relay does not run
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("whether %s can send alerts: %w", node, err)
	}

	for line := range strings.Lines(text) {
		all = append(all, cluster.Undelivered{Node: node, To: strings.TrimSpace(line)})
	}
	return all, nil
}
