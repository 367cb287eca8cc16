package history

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pager/client"
)

// An Event is something that happened in a cluster, at one moment or during a time.
type Event struct {
	Start  time.Time  `json:"start"`
	End    *time.Time `json:"end,omitempty"`           // nil if the event is not over, or has no duration
	Lasts  bool       `json:"lasts"`                   // the event is not over at the end of the period
	Before bool       `json:"startedBefore,omitempty"` // the event started before the period
	// Kind is data, quorum, shutdown, node, boot, maintenance, guest, link, network, ceph, ha, migration, task or alert.
	Kind    string `json:"kind"`
	Cluster string `json:"cluster,omitempty"`
	Text    string `json:"text"`
	Effect  bool   `json:"effect,omitempty"` // an effect of the node loss that precedes it in the list

	Severity   string `json:"-"` // of an alert: critical or warning
	IsCrash    bool   `json:"-"` // a node was off without a shutdown; it has no alert if the pagers were off too
	Migrations int    `json:"-"` // how many migrations an event of the kind migration stands for

	node         string // the node that the event is about; "" for the whole cluster
	independent  bool   // the event is never an effect of the loss of a node
	alert        string // the name of the alert, if the event is one
	maybeEarlier bool   // Start is only the time at which Prometheus first saw the event
	sent         bool   // a message about the alert was sent
}

// errNoRules means that Prometheus lacks the recording rules.
var errNoRules = errors.New("this Prometheus has no data of Quorate's rules. Wait two minutes if it has just started, else install the full set of rules: with `quorate pager install`, or with `quorate bundle write` for your own Prometheus")

// detectionDelay is the longest time until Prometheus shows all effects of one fault: the timeout of corosync, two scrapes and two rule
// evaluations. Changes that are closer to each other than this can have happened at the same time.
const detectionDelay = 90 * time.Second

// Read returns the events that one Prometheus has of a period, in the order of their start.
func Read(ctx context.Context, p client.Pager, from, to time.Time) ([]Event, error) {
	report, err := ReadAll(ctx, []Source{{Pager: p}}, from, to)
	return report.Events, err
}

// ReadAll returns the events of a period from all pagers that answer. The order of the sources does not matter.
// If a pager fails during the read, the others are read again without it.
func ReadAll(ctx context.Context, sources []Source, from, to time.Time) (Report, error) {
	apis, unread, err := connect(ctx, sources)
	if err != nil {
		return Report{}, err
	}
	for {
		events, err := readEvents(ctx, apis, from, to)
		if err == nil {
			slices.Sort(unread)
			return Report{Events: events, Unread: unread}, nil
		}
		failed := slices.IndexFunc(apis, func(m *pagerAPI) bool { return m.failed })
		if failed < 0 || len(apis) == 1 || ctx.Err() != nil {
			return Report{Events: events, Unread: unread}, err
		}
		unread = append(unread, apis[failed].node)
		apis = slices.Delete(apis, failed, failed+1)
	}
}

// readEvents makes one attempt to read the events of a period from the given pagers.
func readEvents(ctx context.Context, apis []*pagerAPI, from, to time.Time) ([]Event, error) {
	b, err := newBuilder(ctx, apis, from, to)
	if err != nil {
		return nil, err
	}

	// After an error, the status page shows the events that were read until then.
	err = b.addEvents()
	b.markUncertainTimes()
	return ordered(b.withoutShutdownEffects()), err
}

// addEvents adds the events of each kind, and stops at the first error. The order matters: a step uses what earlier steps have read.
func (b *builder) addEvents() error {
	steps := []func() error{
		b.addDataGaps,
		b.checkRules,
		b.addSilentClusters,
		b.addQuorumLosses,
		b.addShutdowns,
		b.addBoots,
		b.addNodeOutages,
		b.addFences,
		b.addIncidents,
		b.addMaintenance,
		b.addGuestEvents,
		b.addHARestarts,
		b.addHaltedVMs,
		b.addLinkFaults,
		b.addNetworkFaults,
		b.addCephFaults,
		b.addFailedTasks,
		b.addAlerts,
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
