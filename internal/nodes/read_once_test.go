package nodes

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

// A silentNode runs each command without an error and without output.
type silentNode struct{}

func (n silentNode) API(string) pve.API                         { return pvesh{shell: n} }
func (n silentNode) Shell(string) Shell                         { return n }
func (silentNode) Run(context.Context, Command) (Output, error) { return Output{}, nil }

func TestNoOutputOfPveshIsNoEmptyListWhenRepliesAreReused(t *testing.T) {
	jobs, err := pve.BackupJobs().List(t.Context(), ReadOnce(silentNode{}).API("pve1"))
	if err == nil {
		t.Errorf("got %v and no error", jobs)
	}
}
