package report

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/command/report/scrub"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/source/boot/journal"
)

// A Request says what to collect.
type Request struct {
	Period  Period
	Version string // of this program
	// Status returns the text of `quorate status`.
	Status func(context.Context) (string, error)
	// JournalBytes limits the output of journalctl for the period, on each node. 0 chooses it by the number of nodes.
	JournalBytes int
}

// A Report is what was read from a cluster.
type Report struct {
	cluster   string
	request   Request
	createdAt time.Time
	status    string
	statusErr error
	nodes     []*node
	secrets   scrub.Scrubber
}

// A node has what was read from one node. One goroutine at a time uses it.
type node struct {
	name        string
	shell       nodes.Shell
	answerErr   error         // why it did not answer
	clockOffset time.Duration // its clock, of that of this machine
	entries     []journal.Entry
	boots       []boot
	hasAllBoots bool // boots is complete
	outputs     []output
	files       []file
	gaps        []string
}

func (n *node) addGap(format string, args ...any) {
	n.gaps = append(n.gaps, fmt.Sprintf(format, args...))
}

const (
	statusLimit = 90 * time.Second
	// In the JSON of journalctl, an entry has about 500 bytes.
	journalBytesOfNode    = 16 << 20
	journalBytesOfCluster = 96 << 20
	// sharedTries is how many nodes are asked for what is the same on all. Each can cost a timeout.
	sharedTries = 3
)

// Collect reads a report. It changes nothing. It fails only if no node answers, or if the context ends.
func Collect(ctx context.Context, c *operation.Cluster, request Request) (*Report, error) {
	if request.JournalBytes == 0 {
		request.JournalBytes = min(journalBytesOfNode, journalBytesOfCluster/max(len(c.Names), 1))
	}
	r := &Report{cluster: c.Name, request: request, createdAt: c.Clock.Now()}
	for _, name := range c.Names {
		r.nodes = append(r.nodes, &node{name: name, shell: nodes.ReadOnly(c.Nodes).Shell(name)})
	}

	var wg sync.WaitGroup
	wg.Go(func() {
		r.statusErr = operation.Within(ctx, statusLimit, func(ctx context.Context) (err error) {
			r.status, err = request.Status(ctx)
			return err
		})
	})

	silent := parallel.Each(r.nodes, func(n *node) error {
		n.answerErr = n.readClock(ctx, c.Clock.Now)
		if n.answerErr != nil {
			return n.answerErr
		}

		// If the node's clock is off, it is unknown whether it was already off during the period. So widen the period by the
		// offset, which covers both cases.
		p := Period{
			From: request.Period.From.Add(min(n.clockOffset, 0)),
			To:   request.Period.To.Add(max(n.clockOffset, 0)),
		}
		n.readJournal(ctx, p, request.JournalBytes)
		n.readBoots(ctx, p)
		n.readState(ctx)
		n.readOwnFiles(ctx)
		return nil
	})

	answered := r.answered()
	clusterFiles := readClusterFiles(ctx, answered)
	readCeph(ctx, answered, clusterFiles)
	wg.Wait()

	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if len(answered) == 0 {
		return nil, fmt.Errorf("no node answers over SSH:\n%w", silent)
	}

	r.learnSecrets()
	return r, nil
}

// answered returns the nodes that have answered. Those with quorum are first, because their /etc/pve is the newest.
func (r *Report) answered() []*node {
	var with, without []*node
	for _, n := range r.nodes {
		switch {
		case n.answerErr != nil:
		case slices.ContainsFunc(n.outputs, showsQuorum):
			with = append(with, n)
		default:
			without = append(without, n)
		}
	}
	return append(with, without...)
}

// readClock finds out whether the node answers, and compares its clock. The first call includes the login, so it is not timed.
func (n *node) readClock(ctx context.Context, now func() time.Time) error {
	return operation.Within(ctx, commandLimit, func(ctx context.Context) error {
		if _, err := n.shell.Run(ctx, nodes.Query("true")); err != nil {
			return err
		}

		before := now()
		out, err := n.shell.Run(ctx, nodes.Query("date", "+%s.%N"))
		after := now()
		seconds, parseErr := strconv.ParseFloat(strings.TrimSpace(out.Stdout), 64)
		if err := errors.Join(err, parseErr); err != nil {
			n.addGap("clock: %v", err)
			return nil
		}

		switch theirs := time.UnixMilli(int64(seconds * 1000)); {
		case theirs.Before(before):
			n.clockOffset = theirs.Sub(before)
		case theirs.After(after):
			n.clockOffset = theirs.Sub(after)
		}
		return nil
	})
}
