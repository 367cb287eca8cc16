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
	// JournalBytes limits the output of journalctl for the period, on each node. With 0, the limit depends on the number of nodes.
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

// A node holds what was read from one node. It has no lock: only one goroutine uses it at a time.
type node struct {
	name        string
	shell       nodes.Shell
	answerErr   error         // why the node did not answer; nil if it did
	clockOffset time.Duration // how far the node's clock is ahead of this machine's; negative if it is behind
	entries     []journal.Entry
	boots       []boot
	hasAllBoots bool // boots has all boots of the period
	outputs     []output
	files       []file
	gaps        []string // what could not be read, for the section "Not read"
}

func (n *node) addGap(format string, args ...any) {
	n.gaps = append(n.gaps, fmt.Sprintf(format, args...))
}

const (
	statusLimit = 90 * time.Second
	// Default limits for the output of journalctl, for one node and for all together. One entry has about 500 bytes in JSON.
	journalBytesOfNode    = 16 << 20
	journalBytesOfCluster = 96 << 20
	// sharedTries is how many nodes are tried for data that is the same on all nodes. It is small, because each try can cost a timeout.
	sharedTries = 3
)

// Collect reads the data for a report from all nodes. It changes nothing. It fails only if no node answers, or if the context ends.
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

// readClock measures how far the node's clock differs from this machine's. An error means that the node does not answer. It first runs
// the command `true` to open the SSH connection, so that the login is not part of the timed call.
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

		// The node has read its clock at some time between before and after. Only a time outside that range shows an offset.
		switch theirs := time.UnixMilli(int64(seconds * 1000)); {
		case theirs.Before(before):
			n.clockOffset = theirs.Sub(before)
		case theirs.After(after):
			n.clockOffset = theirs.Sub(after)
		}
		return nil
	})
}
