package shutdown

import (
	"context"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// oneShell gives each node the same shell.
type oneShell struct {
	nodes.Set
	shell nodes.Shell
}

func (s oneShell) Shell(string) nodes.Shell { return s.shell }

// The battery can end after each command. With the drop-in, Proxmox VE no longer starts the guests, so the state must be there.
func TestTheStateOfANodeIsOnItsDiskBeforeTheDropIn(t *testing.T) {
	var got []string
	shell := shellFunc(func(_ context.Context, c nodes.Command) (nodes.Output, error) {
		if last := c.Argv[len(c.Argv)-1]; strings.HasPrefix(last, path.Dir(nodeStateFile)) || last == startDropIn {
			got = append(got, c.Argv[0]+" "+path.Base(last))
		}
		return nodes.Output{}, nil
	})
	if _, err := prepareNode(t.Context(), &operation.Cluster{Nodes: oneShell{shell: shell}}, savedState{}, time.Time{}, "pve1", true); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"install shutdown.prom.new", "sync shutdown.prom.new", "mv shutdown.prom", "sync quorate",
		"install shutdown.sh",
		"install shutdown.json.new", "sync shutdown.json.new", "mv shutdown.json", "sync quorate",
		"install quorate.conf", "sync quorate.conf",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
