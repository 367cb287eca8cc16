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
	// answerGrace is for the output to arrive after the limit on the node. A process that hangs in pmxcfs ignores that limit.
	answerGrace = 10 * time.Second
)

// errCut means that the output is only the beginning.
var errCut = errors.New("limit reached")

// run runs a command that only reads. It returns the output also beside an error.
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
	case failed: // the text of these errors has the whole command line
		return out, fmt.Errorf("exit code %d: %s", ended.Code, ended.Message())
	case isLost:
		return out, lost.Err
	}
	return out, err
}

// wholeLines drops the last line of an output that was cut. A part of a secret would not be recognised.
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

// readCeph asks the first node that reaches the monitors. clusterFiles is nil if /etc/pve was not read; then Ceph may exist.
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
