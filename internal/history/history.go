package history

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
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
	Effect  bool   `json:"effect,omitempty"` // an effect of the node loss above it, with only other effects in between

	Severity   string `json:"-"` // of an alert: critical or warning
	IsCrash    bool   `json:"-"` // a node was off without a shutdown; it has no alert if the pagers were off too
	Migrations int    `json:"-"` // how many migrations an event of the kind migration stands for

	node         string // the node that the event is about; "" for the whole cluster
	independent  bool   // the event is never an effect of the loss of a node
	alert        string // the name of the alert, if the event is one
	maybeEarlier bool   // Start is only the time at which Prometheus first saw the event
	sent         bool   // a message about the alert was sent

	isFailoverStep bool      // a fence, a move or a restart by HA
	lostAt         time.Time // the start of the loss of node, if the event is known to be its effect
	loss           lossKey   // that the event is, or follows from; set by ordered
}

// errNoRules means that Prometheus has neither the full set of rules nor the core.
var errNoRules = errors.New("this Prometheus has no data of Quorate's rules. Wait two minutes if it has just started. Otherwise check that its page Rules lists them: either core.yaml, or the rules of `quorate bundle write`")

// detectionDelay is the longest time until Prometheus shows all effects of one fault: the timeout of corosync, two scrapes and two rule
// evaluations. Changes that are closer to each other than this can have happened at the same time.
const detectionDelay = 90 * time.Second

// Read returns the events that one Prometheus has of a period.
func Read(ctx context.Context, p prom.Client, from, to time.Time) (Report, error) {
	return ReadAll(ctx, []Source{{Pager: p}}, from, to)
}

// ReadAll returns the events of a period from all pagers that answer. The order of the sources does not matter.
// If a pager fails during the read, the others are read again without it.
func ReadAll(ctx context.Context, sources []Source, from, to time.Time) (Report, error) {
	apis, unread, err := connect(ctx, sources)
	if err != nil {
		return Report{}, err
	}
	for {
		report, err := readEvents(ctx, apis, from, to)
		failed := slices.IndexFunc(apis, func(m *pagerAPI) bool { return m.failed })
		if err == nil || failed < 0 || len(apis) == 1 || ctx.Err() != nil {
			report.Unread = slices.SortedFunc(slices.Values(unread), human.CompareNames)
			return report, err
		}
		unread = append(unread, apis[failed].node)
		apis = slices.Delete(apis, failed, failed+1)
	}
}

// readEvents makes one attempt to read the events of a period from the given pagers.
func readEvents(ctx context.Context, apis []*pagerAPI, from, to time.Time) (Report, error) {
	b, err := newBuilder(ctx, apis, from, to)
	if err != nil {
		return Report{}, err
	}

	// After an error, the status page shows the events that were read until then.
	err = b.addEvents()
	b.markUncertainTimes()
	report := Report{Events: b.withoutShutdownEffects()}

	mayHaveCore := len(apis) == 1 // a pager has the full set
	switch {
	case mayHaveCore && errors.Is(err, errNoRules):
		events, err := readCore(ctx, apis[0], from, to)
		return Report{Events: events, HasCore: err == nil}, err
	case mayHaveCore && err == nil:
		report.Events, report.HasCore, err = b.withCoreTimes(report.Events)
	}
	report.Events = ordered(report.Events)
	return report, err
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
