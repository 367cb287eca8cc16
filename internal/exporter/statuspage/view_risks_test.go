package statuspage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/test/clustertest"
)

func TestWhatAnotherExporterChecksIsUnknownButNoRisk(t *testing.T) {
	isUnknown := func(p cluster.Problem) bool { return p.Code == cluster.FailoverUnknown }
	for config, isRisk := range map[string]bool{
		"dev0: /dev/ttyUSB0":                              false,
		"hookscript: local:snippets/a":                    false,
		"dev0: /dev/ttyUSB0\nmp0: /home/a,mp=/a,shared=1": true, // no exporter can see /home
	} {
		s := clustertest.WithGuest(config, nil)
		s.Failover.Self = "pve1"
		v := newView(s, nil, history.Day{}, nil)
		if slices.ContainsFunc(v.Risks, isUnknown) != isRisk {
			t.Errorf("%q: the risks are %v", config, v.Risks)
		}

		tile := v.Tiles[slices.IndexFunc(v.Tiles, func(tile verdict.Tile) bool { return tile.Title == "Node loss" })]
		if tile.Value != "unknown" || strings.Contains(fmt.Sprint(tile.Lines), "quorate what-if") == isRisk {
			t.Errorf("%q: the tile is %+v", config, tile)
		}
		if !slices.ContainsFunc(verdict.Of(s).Risks, isUnknown) {
			t.Errorf("%q: `quorate status` would trust this exporter's forecast", config)
		}
	}
}
