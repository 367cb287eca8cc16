package report

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
)

const (
	commandLimit = 20 * time.Second
	commandBytes = 256 << 10
	// answerGrace is how long this machine waits beyond the time limit that a command has on the node, so that its output can arrive.
	// This machine needs a limit of its own, because a process that hangs in pmxcfs ignores the limit on the node.
	answerGrace = 10 * time.Second
)

// errCut means that a limit of time or size was reached, so that only the beginning of the output was read.
var errCut = errors.New("limit reached")

// run runs a read-only command on the node, with limits on its time and output size. It returns the output so far even with an error.
func (n *node) run(ctx context.Context, limit time.Duration, bytes int, argv ...string) (nodes.Output, error) {
	ctx, cancel := context.WithTimeout(ctx, limit+answerGrace)
	defer cancel()
	out, err := n.shell.Run(ctx, nodes.Bounded(nodes.Query(argv...), limit, bytes))
	ended, failed := errors.AsType[*nodes.CommandError](err)
	lost, isLost := errors.AsType[*nodes.LostError](err)
	switch {
	case len(out.Stdout) >= bytes:
		return out, fmt.Errorf("%w: more than %d KiB", errCut, bytes>>10)
	case failed && ended.Code == nodes.TimedOut:
		return out, fmt.Errorf("%w: more than %s", errCut, limit)
	case errors.Is(err, nodes.ErrNotMounted):
		return out, fmt.Errorf("%w: check `systemctl status pve-cluster`", nodes.ErrNotMounted)
	case failed: // use a short text, because that of a CommandError has the whole command line
		return out, fmt.Errorf("exit code %d: %s", ended.Code, ended.Message())
	case isLost:
		return out, lost.Err
	}
	return out, err
}

// wholeLines drops the incomplete last line if err says that the output was cut. That line could end in a part of a secret, which the
// scrubber would not recognize.
func wholeLines(text string, err error) string {
	if !errors.Is(err, errCut) {
		return text
	}
	return text[:strings.LastIndexByte(text, '\n')+1]
}

// A section is a part of the report that has the output of commands.
type section int

const (
	stateSection section = iota
	versionSection
)

// A query is a command line whose output the report shows, and the section in which it does.
type query struct {
	section section
	line    string
}

// An output is the result of a query.
type output struct {
	query
	text string
	err  error
}

func (n *node) query(ctx context.Context, queries ...query) []output {
	outputs, _ := parallel.Map(queries, func(q query) (output, error) {
		out, err := n.run(ctx, commandLimit, commandBytes, strings.Fields(q.line)...)
		return output{q, wholeLines(out.Stdout, err), err}, nil
	})
	return outputs
}

// addOutputs stores outputs for the report, and notes a gap for each command that has failed.
func (n *node) addOutputs(outputs []output) {
	for _, o := range outputs {
		if o.err != nil {
			n.addGap("`%s`: %v", o.line, o.err)
		}
	}
	n.outputs = append(n.outputs, outputs...)
}

func (n *node) readState(ctx context.Context) {
	n.addOutputs(n.query(ctx,
		query{stateSection, "pvecm status"},
		query{stateSection, "corosync-cfgtool -s"},
		query{stateSection, "ip -brief address"},
		query{stateSection, "systemctl --failed --no-legend --plain"},
		query{versionSection, "pveversion --verbose"},
	))
}

var quorate = regexp.MustCompile(`(?m)^Quorate:\s+Yes`)

func showsQuorum(o output) bool { return quorate.MatchString(o.text) }

// readCeph reads the state of Ceph from the first node that reaches the monitors. It does nothing if the files of /etc/pve have no
// ceph.conf. If clusterFiles is nil, /etc/pve could not be read, and Ceph is tried anyway.
func readCeph(ctx context.Context, from []*node, clusterFiles []file) {
	if clusterFiles != nil && !slices.ContainsFunc(clusterFiles, func(f file) bool { return f.name == cephConfig }) {
		return
	}
	from = from[:min(len(from), sharedTries)]
	for i, n := range from {
		outputs := n.query(ctx,
			query{stateSection, "ceph health detail"},
			query{stateSection, "ceph osd tree"},
			query{versionSection, "ceph versions"},
		)
		health := outputs[0]
		cephAnswered := health.err == nil || health.text != ""
		isLastTry := i == len(from)-1
		if cephAnswered || isLastTry {
			n.addOutputs(outputs)
			return
		}
	}
}
