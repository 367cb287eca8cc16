package remote

import (
	"context"
	"fmt"
	"time"
)

const (
	// secondRound is the number of endpoints that are asked if the first has not answered in its head start.
	secondRound = 2
	// quorumWait is how long a choice waits for the other nodes after one has answered without quorum. If they all had none at their
	// last read either, it waits only for returnWait.
	quorumWait = 3 * time.Second
	returnWait = 500 * time.Millisecond
	// choiceLifetime lets the collectors of one scrape share a choice. The pace of the chosen endpoint adds to it.
	choiceLifetime = 100 * time.Millisecond
)

// A Choice is the view that counts: that of a node with quorum, if one answers.
type Choice struct {
	View
	// Provisional is set if a node that may have quorum has neither answered nor failed yet.
	Provisional bool
}

// Choose returns the view that counts. If no node answers, the error has a *Failure for each URL.
func (c *Cluster) Choose(ctx context.Context) (Choice, error) {
	for {
		choice, err := c.chooseNode(ctx)
		if err != nil || !choice.isConfirmed() || c.confirmMembers(ctx, choice.View) {
			return choice, err
		}
		if ctx.Err() != nil {
			return Choice{}, fmt.Errorf("no URL of the API has answered in time: %w", ctx.Err())
		}
		c.dropChoice(choice.View) // the next one reads /cluster/status
	}
}

// chooseNode is Choose for a caller that needs only a node with quorum. Which other nodes are online can be as old as statusLifetime.
func (c *Cluster) chooseNode(ctx context.Context) (Choice, error) {
	shared := c.choosing.DoChan("", func() (any, error) { return c.recentChoice() })
	select {
	case r := <-shared:
		return r.Val.(Choice), r.Err
	case <-ctx.Done():
		return Choice{}, fmt.Errorf("no URL of the API has answered in time: %w", ctx.Err())
	}
}

// recentChoice returns the last choice if it is still shared, and otherwise a new one.
func (c *Cluster) recentChoice() (Choice, error) {
	c.mu.Lock()
	choice, err := c.last, c.lastErr
	isRecent := time.Since(c.lastAt) < choiceLifetime+c.endpoints[choice.index].pace.twice() && !c.isLastDropped
	first := c.first
	c.mu.Unlock()
	if isRecent {
		return choice, err
	}

	choice, err = c.newChoice(first)

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lastErr != nil && err == nil {
		c.recountFailures()
	}
	c.last, c.lastErr = choice, err
	c.lastAt = time.Now()
	c.isLastDropped = false
	if choice.isQuorateMember() {
		c.first = choice.index
	}
	return choice, err
}

// newChoice asks the endpoints in up to three rounds, until one reports quorum: the first, then two more, and then the rest. Each request
// takes one of the three workers of a node's pvedaemon, so a cluster that is only slow must not get one on each node.
func (c *Cluster) newChoice(first int) (Choice, error) {
	arrived := make(chan View, len(c.endpoints))
	unasked := c.inOrder(first)
	ask := func(n int) {
		n = min(n, len(unasked))
		for _, i := range unasked[:n] {
			go func() { arrived <- c.currentView(i) }()
		}
		unasked = unasked[n:]
	}

	pace := &c.endpoints[first].pace
	round, nextRound := secondRound, time.After(pace.headStart())
	ask(1)

	views := map[int]View{}
	var giveUp <-chan time.Time
	for len(views) < len(c.endpoints) {
		select {
		case v := <-arrived:
			if v.isQuorateMember() {
				return Choice{View: v}, nil
			}
			views[v.index] = v
			if v.Err == nil && giveUp == nil { // any other node can be the one with quorum
				ask(len(unasked))
				giveUp = time.After(c.waitForOthers())
			}
			if len(views)+len(unasked) == len(c.endpoints) { // no answer is still to come
				nextRound = time.After(0)
			}

		case <-nextRound:
			ask(round)
			round, nextRound = len(unasked), time.After(pace.patience())

		case <-giveUp:
			return c.bestOf(views)
		}
	}
	return c.bestOf(views)
}

// inOrder returns the indexes of all endpoints: first, then those that had quorum at their last read, and then the others.
func (c *Cluster) inOrder(first int) []int {
	likely := []int{first}
	var others []int
	for i, e := range c.endpoints {
		switch {
		case i == first:
		case e.lacksQuorum.Load():
			others = append(others, i)
		default:
			likely = append(likely, i)
		}
	}
	return append(likely, others...)
}

func (c *Cluster) waitForOthers() time.Duration {
	for _, e := range c.endpoints {
		if !e.lacksQuorum.Load() {
			return quorumWait
		}
	}
	return returnWait
}

// bestOf chooses among views of which none is from a member with quorum. It prefers a member to a standalone node.
func (c *Cluster) bestOf(views map[int]View) (Choice, error) {
	var best Choice
	var failed []View
	for i, e := range c.endpoints {
		v, hasEnded := views[i]
		switch {
		case !hasEnded:
			best.Provisional = best.Provisional || !e.lacksQuorum.Load()
		case v.Err != nil:
			failed = append(failed, v)
		case best.Client == nil, best.Members.Name == "" && !v.isStandalone():
			best.View = v
		}
	}

	if best.Client == nil {
		return Choice{}, c.failuresOf(failed)
	}
	return best, nil
}

// dropChoice ends a confirmed choice whose members have changed. It does nothing if another caller has replaced that choice.
func (c *Cluster) dropChoice(v View) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last.resources == v.resources {
		c.isLastDropped = true
		c.failedAt = time.Now()
	}
}

// avoid makes the next choice begin with the endpoint after that of v, and read /cluster/status.
func (c *Cluster) avoid(v View) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.first = (v.index + 1) % len(c.endpoints)
	c.failedAt = time.Now()
}
