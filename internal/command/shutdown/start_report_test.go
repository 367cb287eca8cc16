package shutdown

import (
	"context"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAnInterruptedStartDoesNotSayThatTheClusterIsOn(t *testing.T) {
	l := newShutdownLab(t, pvesim.V92)
	l.switchOff()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r, err := Undo(ctx, l.Cluster); err == nil || r.Text() != "" {
		t.Errorf("--undo: error %v, report %q", err, r.Text())
	}
	if r, err := Resume(ctx, l.Cluster, "pve1"); err == nil || r.Text() != "" {
		t.Errorf("--resume: error %v, report %q", err, r.Text())
	}
}
