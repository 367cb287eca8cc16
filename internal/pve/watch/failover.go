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

// Times of a FailoverWatch. With the 8 minutes of the alert HAFailoverImpossible, a change is reported within 15 minutes.
const (
	offersInterval      = 4 * time.Minute
	offersRetryInterval = time.Minute // after a failed read
	offersReadTimeout   = 40 * time.Second
	localReadTimeout    = 5 * time.Second // a path can be on a mount that hangs
	offersMaxAge        = offersInterval + 2*time.Minute
	configInterval      = 4 * time.Minute         // also with the same stamp: a read can miss a guest
	offersWaitTimeout   = 1500 * time.Millisecond // of a scrape that has no offers to its questions
)

// FailoverSources are the reads of a FailoverWatch.
type FailoverSources struct {
	Members func(context.Context) (pve.Members, error)
	Stamp   func(context.Context) (uint64, error) // the Stamp that a new Config would have
	Config  func(context.Context) (pve.FailoverConfig, error)
	// Local returns which needs this node has, of those that the API does not show, by their names.
	Local func(context.Context) (map[string]bool, error)
	API   pve.API
	Now   func() time.Time
	Log   *source.ChangeLog // gets the errors of the API, which only make parts of the forecast unknown
}

// A FailoverWatch keeps a pve.Failover current. A scrape costs it a fixed number of files. It asks the nodes in the background:
// when the configuration has other questions, and every few minutes while something scrapes.
type FailoverWatch struct {
	src      FailoverSources
	requests chan offersRequest

	mu        sync.Mutex
	config    *pve.FailoverConfig // nil before the first read
	configAt  time.Time
	questions pve.Questions // of config
	answered  pve.Questions // by offers
	offers    pve.Offers
	readAt    time.Time     // of offers
	reading   chan struct{} // is closed at the end of the read that runs; nil if none does
}

type offersRequest struct {
	questions pve.Questions
	self      string
}

// NewFailoverWatch returns a watch, which needs Run.
func NewFailoverWatch(src FailoverSources) *FailoverWatch {
	return &FailoverWatch{src: src, requests: make(chan offersRequest, 1)}
}

// Run asks the nodes until ctx ends.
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

func (w *FailoverWatch) readOffers(ctx context.Context, request offersRequest) {
	ctx, cancel := context.WithTimeout(ctx, offersReadTimeout)
	defer cancel()
	offers := pve.ReadOffers(ctx, w.src.API, request.questions)
	w.src.Log.Report(offers.Unread)
	offers.Self = request.self

	if own, online := offers.Nodes[request.self]; online {
		ctx, cancel := context.WithTimeout(ctx, localReadTimeout)
		defer cancel()
		local, _ := w.src.Local(ctx) // without it, these needs stay unknown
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

// readConfig reads the configuration if it may have changed. Scrapes share a read, which can be older than the stamp of one
// of them. So the stamp in the configuration counts.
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

// requestOffers starts a read of the offers if one is due. It returns a channel if the scrape should wait for its end.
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
		w.requests <- offersRequest{questions: q, self: members.Node} // has room, because no read runs
	}
	if missing {
		return w.reading
	}
	return nil
}

func (w *FailoverWatch) current() *pve.Failover {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := &pve.Failover{FailoverConfig: *w.config}
	if w.src.Now().Sub(w.readAt) > offersMaxAge {
		return f
	}

	f.Offers = w.offers
	if !slices.Equal(w.questions.Replicated, w.answered.Replicated) { // a guest has moved, and its jobs with it
		f.Nodes = maps.Clone(f.Nodes)
		for name, n := range f.Nodes {
			n.Replicas = nil
			f.Nodes[name] = n
		}
	}
	return f
}
