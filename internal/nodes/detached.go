package nodes

import (
	"context"
	"net/http"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// DetachedAPI returns the API of a node through pvesh, for a node whose pveproxy does not answer. pvesh waits until the task of a POST has
// ended. To avoid that wait, a POST is started as a systemd unit, and returns no result.
func DetachedAPI(shell Shell) pve.API { return detached{shell} }

type detached struct{ shell Shell }

func (d detached) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	if method != http.MethodPost {
		return pvesh(d).Do(ctx, method, path, params, out)
	}
	c, err := pveshCommand(pveshVerbs[method], path, params)
	if err == nil {
		_, err = d.shell.Run(ctx, Detach(c))
	}
	return err
}

// Detach returns a command that starts c as a unit of systemd, and does not wait for it.
func Detach(c Command) Command {
	return Change(slices.Concat([]string{"systemd-run", "--collect", "--quiet", "--"}, c.Argv)...)
}
