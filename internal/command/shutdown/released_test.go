package shutdown

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// replay makes the changes of a file. It has each write of a shutdown by the program of commit e4aa08b, recorded in a lab like this.
func (l *lab) replay(file string) {
	l.T.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		l.T.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var w struct {
			Node, Stdin, Method, Path string
			Command                   []string
			Params                    pve.Params
		}
		if err := json.Unmarshal([]byte(line), &w); err != nil {
			l.T.Fatal(err)
		}
		if w.Command != nil {
			err = l.Cluster.Run(l.T.Context(), w.Node, nodes.Command{Argv: w.Command, Stdin: []byte(w.Stdin)})
		} else {
			if timeout, is := w.Params["timeout"].(float64); is {
				w.Params["timeout"] = int(timeout)
			}
			err = l.Cluster.Nodes.API(w.Node).Do(l.T.Context(), w.Method, w.Path, w.Params, nil)
			l.Fake.Advance(30 * time.Second) // for HA and the guests
		}
		if err != nil {
			l.T.Fatalf("%s: %v", line, err)
		}
	}
}

func TestClusterThatTheEarlierReleaseHasShutDownStarts(t *testing.T) {
	testkit.Slow(t)
	for _, v := range []pvesim.Version{pvesim.V84, pvesim.V92} {
		t.Run(string(v), func(t *testing.T) {
			l := newShutdownLab(t, v)
			l.replay("testdata/e4aa08b-" + string(v) + ".jsonl")
			l.awaitOff()
			if flags := l.Fake.CephFlags(); !slices.Contains(flags, "pause") {
				t.Fatalf("the flags are %v", flags)
			}
			l.powerOn(1, 2, 3)
			// Its drop-in runs `quorate shutdown --undo` in pve-guests.service, which the command takes for --resume. If the drop-in
			// is still there afterwards, it starts vm:300.
			for i, node := range l.Cluster.Names {
				r, err := Resume(t.Context(), l.Cluster, node)
				if _, _, there := l.Fake.FileOf(i+1, startDropIn); err != nil || !r.OK() || r.Guests != 4 || there {
					t.Errorf("%s: %+v, %v; it has the drop-in: %v", node, r, err, there)
				}
			}
			l.asBefore()
		})
	}
}
