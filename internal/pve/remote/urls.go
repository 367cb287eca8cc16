package remote

import (
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

const (
	urlSource = "pve_urls"
	// checkTick is how often Run looks for URLs that are due.
	checkTick = 5 * time.Second
	// checkInterval is the time between two checks of a URL that does not work. Of the others, one is checked in this time.
	checkInterval = time.Minute
	// lastingFailures is the number of failed reads in a row from which a URL is reported.
	lastingFailures = 2
	// watchedAfterFailure is how long a URL that works again is still checked in each checkInterval. In turn with the others, most
	// failures of one that comes and goes would be missed.
	watchedAfterFailure = 15 * time.Minute
)

// A urlState is what the reads of one URL have shown.
type urlState struct {
	node     string // that last answered there
	readAt   time.Time
	failure  *Failure  // of the last read
	failures int       // in a row, without those that an offline node explains
	failedAt time.Time // the last of these
	// outsideSince is since when the node has answered each read without quorum.
	outsideSince time.Time
	isShared     bool      // different nodes have answered there
	wasCompared  bool      // a check has asked twice in a row which node answers
	lostAt       time.Time // when a request for its node last got no answer there; zero after a read
}

// noteURL records a read of a URL.
func (c *Cluster) noteURL(v View) {
	c.mu.Lock()
	defer c.mu.Unlock()

	u := &c.endpoints[v.index].url
	u.readAt = time.Now()
	u.failure = v.Failure()
	u.lostAt = time.Time{}
	if v.Err != nil || v.Quorate {
		u.outsideSince = time.Time{}
	} else if u.outsideSince.IsZero() {
		u.outsideSince = u.readAt
	}

	switch {
	case v.Err == nil:
		if u.node != "" && u.node != v.Members.Node {
			u.isShared = true
		}
		u.node = v.Members.Node
		u.failures = 0
	case c.isExplained(*u):
		u.failures = 0
	default:
		u.failures++
		u.failedAt = u.readAt
	}

	if v.Quorate && !v.isConfirmed() {
		c.members = v.Members
	}
}

// recountFailures is for the end of a failure of all URLs, such as a rejected token, which says nothing about a single one. Each URL that has
// failed is then in doubt, so it is checked at once. c.mu must be locked.
func (c *Cluster) recountFailures() {
	for _, e := range c.endpoints {
		e.url.failures = 0
	}
}

// noteShared records that different nodes have answered at a URL.
func (c *Cluster) noteShared(index int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endpoints[index].url.isShared = true
}

// checkURL reads the view at a URL. It repeats the first read that works: only two requests in a row are certain to reach different nodes
// behind a load balancer that takes them in turn.
func (c *Cluster) checkURL(index int) View {
	v := c.readView(index)

	c.mu.Lock()
	u := &c.endpoints[index].url
	isFirst := v.Err == nil && !u.wasCompared
	u.wasCompared = u.wasCompared || isFirst
	c.mu.Unlock()

	if isFirst {
		return c.readView(index)
	}
	return v
}

// isExplained reports whether a URL that has failed may have done so because its node is offline. c.mu must be locked.
func (c *Cluster) isExplained(u urlState) bool {
	_, isUntrusted := errors.AsType[*pve.UntrustedError](u.failure)
	switch {
	case c.members.Nodes == nil:
		return true
	case isUntrusted: // a server runs there
		return false
	case u.node != "":
		listed, online := c.members.Has(u.node)
		return listed && !online
	}

	// The URL has never answered, so it can be that of any offline node that has no other.
	return slices.ContainsFunc(c.members.Nodes, func(n pve.Member) bool {
		return !n.Online.V && !slices.ContainsFunc(c.endpoints, func(e *endpoint) bool { return e.url.node == n.Name })
	})
}

// dueURLs returns the indexes of the URLs to check now. inTurn adds the working one that was checked longest ago.
func (c *Cluster) dueURLs(inTurn bool) (due []int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	oldest := -1
	for i, e := range c.endpoints {
		u := e.url
		_, online := c.members.Has(u.node)
		isInDoubt := u.failure != nil && u.failures < lastingFailures && !c.isExplained(u)
		hasFailed := u.failure != nil || time.Since(u.failedAt) < watchedAfterFailure
		isWatched := hasFailed || !online || !u.outsideSince.IsZero() || c.votes.device != nil

		switch {
		case e.checkedAt.IsZero(), isInDoubt, isWatched && time.Since(e.checkedAt) >= checkInterval:
			due = append(due, i)
		case oldest < 0 || e.checkedAt.Before(c.endpoints[oldest].checkedAt):
			oldest = i
		}
	}

	if inTurn && oldest >= 0 {
		due = append(due, oldest)
	}
	for _, i := range due {
		c.endpoints[i].checkedAt = time.Now()
	}
	return due
}

// BadURLs returns an error with advice for each URL that does not work although its node is online. Such a URL is missed only when the
// others fail. It adds an error if the checks of the URLs cannot read the votes.
func (c *Cluster) BadURLs() (all []error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.endpoints {
		if c.isBad(e) {
			all = append(all, showAdvice(c.advise(e, e.url.failure)))
		}
	}

	if c.votes.failures >= lastingFailures {
		all = append(all, showAdvice(c.votes.err))
	}
	return all
}

// URLFailures returns the nodes of BadURLs. It lacks that of a URL which has never answered.
func (c *Cluster) URLFailures() (all []source.NodeFailure) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.endpoints {
		isListed := slices.ContainsFunc(all, func(f source.NodeFailure) bool { return f.Node == e.url.node })
		if c.isBad(e) && e.url.node != "" && !isListed {
			all = append(all, source.NodeFailure{Source: urlSource, Node: e.url.node, Reason: source.Reason(e.url.failure)})
		}
	}
	return all
}

// isBad reports whether a URL fails again and again, although its node is online. c.mu must be locked.
func (c *Cluster) isBad(e *endpoint) bool {
	return e.url.failures >= lastingFailures && !c.isExplained(e.url) && e.foreign == nil
}

// ClientOf returns the client for a URL at which only this node has answered, and which has worked at its last read. It can return nil.
func (c *Cluster) ClientOf(node string) *pve.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.endpointOf(node); e != nil {
		return e.client
	}
	return nil
}

// endpointOf returns the endpoint of ClientOf. c.mu must be locked.
func (c *Cluster) endpointOf(node string) *endpoint {
	for _, e := range c.endpoints {
		if e.url.node == node && e.url.failure == nil && !e.url.isShared {
			return e
		}
	}
	return nil
}

// sharedAddresses returns the addresses at which different nodes have answered.
func (c *Cluster) sharedAddresses() (all []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.endpoints {
		if e.url.isShared {
			all = append(all, e.client.Address())
		}
	}
	return all
}

// URLStatus returns the state of the source pve_urls. It exists only while a node with quorum answers, which lists the online nodes.
func (c *Cluster) URLStatus() source.Status {
	isUp := c.BadURLs() == nil

	c.mu.Lock()
	defer c.mu.Unlock()
	return source.Status{Name: urlSource, Configured: c.lastErr == nil && c.last.Quorate, Up: isUp}
}

// Outside returns the nodes that have answered without quorum at two checks in a row. A node that boots joins within seconds.
func (c *Cluster) Outside() (nodes []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.endpoints {
		if u := e.url; !u.outsideSince.IsZero() && u.readAt.Sub(u.outsideSince) >= checkInterval-checkTick {
			nodes = append(nodes, u.node)
		}
	}
	return nodes
}
