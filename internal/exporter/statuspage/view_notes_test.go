package statuspage

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestTheTileNodeLossShowsWhatAGuestWouldLose(t *testing.T) {
	v := newView(clustertest.WithGuest("usb0: host=1-2", nil), nil, history.Day{}, nil)
	tile := v.Tiles[slices.IndexFunc(v.Tiles, func(tile verdict.Tile) bool { return tile.Title == "Node loss" })]

	want := []verdict.Line{{Severity: cluster.Info, Name: "if pve1 fails", Text: "vm:100: the USB device 1-2 (usb0) stays on pve1"}}
	if d := cmp.Diff(want, tile.Lines); d != "" {
		t.Error(d)
	}
	if tile.Value != "survives" || tile.Note != "the loss of any one node" || tile.Severity != cluster.OK {
		t.Errorf("a note has changed the forecast: %+v", tile)
	}
}
