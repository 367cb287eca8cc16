package shutdown

import (
	"context"
	"errors"
	"io/fs"

	"github.com/quorate/quorate/internal/nodes"
)

// AwaitsStart reports whether a shutdown has stopped the guests of a node, and the node is now to start them again: it is prepared, and has
// no request to go off. That is so after its boot, and after `quorate shutdown --undo`. It needs no quorum.
func AwaitsStart(ctx context.Context, shell nodes.Shell) (bool, error) {
	_, err := nodes.Read(ctx, shell, startDropIn)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	c, err := readCopy(ctx, shell)
	return err == nil && !c.Request.Off, err
}
