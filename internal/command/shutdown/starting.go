package shutdown

import (
	"context"
	"errors"
	"io/fs"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
)

// AwaitsStart reports whether a shutdown has stopped the guests of a node, and the node is now to start them again: it is prepared, and has
// no request to go off. That is so after its boot, and after `quorate shutdown --undo`. It needs no quorum.
func AwaitsStart(ctx context.Context, shell nodes.Shell) (bool, error) {
	n, err := readStartView(ctx, shell)
	return n.awaitsStart(), err
}

// StartingNode returns one of the named nodes that awaits the start, or "". It also returns "" if the newest request on these nodes is a
// shutdown that runs or is held, because a node that boots meanwhile takes part in that shutdown.
func StartingNode(ctx context.Context, set nodes.Set, names []string) (string, error) {
	views, err := parallel.Map(names, func(node string) (startView, error) { return readStartView(ctx, set.Shell(node)) })

	var newest request
	for _, n := range views {
		if n.request.At.After(newest.At) {
			newest = n.request
		}
	}
	if newest.Off && newest.Phase != phaseDone {
		return "", nil
	}

	for i, n := range views {
		if n.awaitsStart() {
			return names[i], nil
		}
	}
	return "", err
}

// A startView is what one node shows of a shutdown and the start after it.
type startView struct {
	prepared bool
	request  request // zero if the node is not prepared
}

func (n startView) awaitsStart() bool { return n.prepared && !n.request.Off }

func readStartView(ctx context.Context, shell nodes.Shell) (startView, error) {
	_, err := nodes.Read(ctx, shell, startDropIn)
	if errors.Is(err, fs.ErrNotExist) {
		return startView{}, nil
	}
	if err != nil {
		return startView{}, err
	}

	c, err := readCopy(ctx, shell)
	return startView{prepared: err == nil, request: c.Request}, err
}
