package watch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// The intervals and timeouts of a FailoverWatch. The alert HAFailoverImpossible waits 8 minutes, so with these intervals it fires within 15
// minutes of a change.
const (
	offersInterval      = 4 * time.Minute
	offersRetryInterval = time.Minute // after a failed read
	offersReadTimeout   = 40 * time.Second
	localReadTimeout    = 5 * time.Second // FailoverSources.Local checks paths, which can be on a mount that hangs
	offersMaxAge        = offersInterval + 2*time.Minute
	// configInterval is how often the configuration is read even if its stamp has not changed, because a read can miss a migrating guest.
	configInterval = 4 * time.Minute
	// offersWaitTimeout is how long a scrape waits for the nodes if there are no current offers for the configuration.
	offersWaitTimeout = 1500 * time.Millisecond
)

// FailoverSources are the functions and the API with which a FailoverWatch reads the cluster.
type FailoverSources struct {
	Members func(context.Context) (pve.Members, error)
	Stamp   func(context.Context) (uint64, error) // a cheap checksum that changes if the result of Config may have changed
	Config  func(context.Context) (pve.FailoverConfig, error)
	// Local checks those needs of the guests that the API does not show, such as paths and USB devices. Its result says whether this node
	// meets each need, by Need.Name.
	Local func(context.Context) (map[string]bool, error)
	API   pve.API
	Now   func() time.Time
	Log   *source.ChangeLog // gets the errors of the API; they do not fail a scrape, but make parts of the forecast unknown
}

// A FailoverWatch keeps a pve.Failover current. Usually a scrape only reads a fixed number of files. The offers, which say what each node
// provides for the guests, are read from the API in the background. That happens when the questions change, which list the facts that the
// configuration needs. It also happens every few minutes, as long as there are scrapes.
type FailoverWatch struct {
	src      FailoverSources
	requests chan offersRequest

	mu        sync.Mutex
	config    *pve.FailoverConfig // nil before the first read
	configAt  time.Time
	questions pve.Questions // what has to be read from the nodes for config
	answered  pve.Questions // the questions for which offers was read
	offers    pve.Offers
	readAt    time.Time     // of offers
	reading   chan struct{} // is closed when the running read of the offers ends; nil if no read runs
}

type offersRequest struct {
	questions pve.Questions
	self      string
}

// NewFailoverWatch returns a FailoverWatch. It reads no offers unless Run is running.
func NewFailoverWatch(src FailoverSources) *FailoverWatch {
	return &FailoverWatch{src: src, requests: make(chan offersRequest, 1)}
}

// Run reads the offers of the nodes whenever a scrape requests that, until ctx ends.
func (w *FailoverWatch) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case request := <-w.requests:
			w.readOffers(ctx, request)
		}
	}
}

// readOffers reads the offers, stores them, and wakes the scrapes that wait for them.
func (w *FailoverWatch) readOffers(ctx context.Context, request offersRequest) {
	ctx, cancel := context.WithTimeout(ctx, offersReadTimeout)
	defer cancel()
	offers := pve.ReadOffers(ctx, w.src.API, request.questions)
	w.src.Log.Report(offers.Unread)
	offers.Self = request.self

	if own, online := offers.Nodes[request.self]; online {
		ctx, cancel := context.WithTimeout(ctx, localReadTimeout)
		defer cancel()
		local, _ := w.src.Local(ctx) // after an error, the needs that only this node can check stay unknown
		maps.Copy(own.Has, local)
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.offers = offers
	w.answered = request.questions
	w.readAt = w.src.Now()
	close(w.reading)
	w.reading = nil
}

// Failover returns the current configuration, and the offers that are not too old. Without quorum it returns nil.
func (w *FailoverWatch) Failover(ctx context.Context) (*pve.Failover, error) {
	members, err := w.src.Members(ctx)
	if err != nil || !members.Quorate {
		return nil, err
	}
	if err := w.readConfig(ctx); err != nil {
		return nil, err
	}

	if offersRead := w.requestOffers(members); offersRead != nil {
		limited, cancel := context.WithTimeout(ctx, offersWaitTimeout)
		defer cancel()
		select {
		case <-offersRead:
		case <-limited.Done():
		}
	}
	return w.current(), nil
}

// readConfig reads the configuration if it may have changed. It stores the stamp that comes with the configuration, and not the one that it
// has read first. Concurrent scrapes share one read, so the configuration can be older than that first stamp, and the next call must then
// read it again.
func (w *FailoverWatch) readConfig(ctx context.Context) error {
	stamp, err := w.src.Stamp(ctx)
	if err != nil {
		return err
	}

	w.mu.Lock()
	same := w.config != nil && w.config.Stamp == stamp && w.src.Now().Sub(w.configAt) < configInterval
	w.mu.Unlock()
	if same {
		return nil
	}

	config, err := w.src.Config(ctx)
	if err != nil {
		return err
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.config = &config
	w.configAt = w.src.Now()
	w.questions = config.Questions(nil)
	return nil
}

// requestOffers starts a read of the offers if one is due. If there are no current offers for the configuration, it returns a channel that
// is closed when the read ends. Otherwise it returns nil, and the scrape uses the stored offers without waiting.
func (w *FailoverWatch) requestOffers(members pve.Members) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	q := w.questions
	for _, n := range members.Nodes {
		if n.Online.V {
			q.Nodes = append(q.Nodes, n.Name)
		}
	}

	age := w.src.Now().Sub(w.readAt)
	missing := age > offersMaxAge || !q.Equal(w.answered)
	retryDue := w.offers.Unread != nil && age >= offersRetryInterval
	due := missing || retryDue || age >= offersInterval
	if !due || len(w.config.Resources) == 0 {
		return nil
	}

	if w.reading == nil {
		w.reading = make(chan struct{})
		w.requests <- offersRequest{questions: q, self: members.Node} // does not block: the channel is empty while no read runs
	}
	if missing {
		return w.reading
	}
	return nil
}

// current returns the configuration with those offers that are still valid.
func (w *FailoverWatch) current() *pve.Failover {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := &pve.Failover{FailoverConfig: *w.config}
	if w.src.Now().Sub(w.readAt) > offersMaxAge {
		return f
	}

	f.Offers = w.offers
	if !slices.Equal(w.questions.Replicated, w.answered.Replicated) {
		// A replicated guest has moved since the offers were read. Its replication jobs move with it, so the replicas are outdated.
		f.Nodes = maps.Clone(f.Nodes)
		for name, n := range f.Nodes {
			n.Replicas = nil
			f.Nodes[name] = n
		}
	}
	return f
}
