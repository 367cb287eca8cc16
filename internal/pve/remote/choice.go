package remote

import (
	"context"
	"fmt"
	"time"
)

const (
	// headStart is how long only the first endpoint is asked.
	headStart = 500 * time.Millisecond
	// quorumWait is how long a choice waits for the other nodes after one has answered without quorum. If they all had none at their
	// last read either, it waits only for returnWait.
	quorumWait = 3 * time.Second
	returnWait = 500 * time.Millisecond
	// choiceLifetime lets the collectors of one scrape share a choice.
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

// recentChoice returns the last choice if it is younger than choiceLifetime, and otherwise a new one.
func (c *Cluster) recentChoice() (Choice, error) {
	c.mu.Lock()
	choice, err := c.last, c.lastErr
	isRecent := time.Since(c.lastAt) < choiceLifetime && !c.isLastDropped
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

// newChoice asks the endpoint first. Unless that reports quorum within headStart, it asks all others too.
func (c *Cluster) newChoice(first int) (Choice, error) {
	arrived := make(chan View, len(c.endpoints))
	go func() { arrived <- c.currentView(first) }()

	views := map[int]View{}
	askOthers := time.After(headStart)
	var giveUp <-chan time.Time
	for len(views) < len(c.endpoints) {
		select {
		case v := <-arrived:
			if v.isQuorateMember() {
				return Choice{View: v}, nil
			}
			views[v.index] = v
			if askOthers != nil {
				askOthers = time.After(0)
			}
			if v.Err == nil && giveUp == nil {
				giveUp = time.After(c.waitForOthers())
			}

		case <-askOthers:
			askOthers = nil
			for i := range c.endpoints {
				if i != first {
					go func() { arrived <- c.currentView(i) }()
				}
			}

		case <-giveUp:
			return c.bestOf(views)
		}
	}
	return c.bestOf(views)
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
