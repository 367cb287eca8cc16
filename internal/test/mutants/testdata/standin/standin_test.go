// Package standin has the flags and the output of the random-fault test. An embedded file selects its result.
package standin

import (
	_ "embed"
	"flag"
	"os"
	"strings"
	"testing"
)

//go:embed behavior.txt
var behavior string

const usualHarm = "seed 201: harm: omitted guests: the end of NodeDown"

var (
	seed   = flag.Int("seed", 0, "")
	runs   = flag.Int("runs", 0, "")
	shrink = flag.Int("shrink", 3, "")
	list   = flag.String("list", "", "")
	known  = flag.String("known", "", "")
	first  = flag.Bool("first", false, "")
)

func TestChaos(t *testing.T) {
	if _, err := os.Stat("behavior.txt"); err != nil || *shrink != 0 || (behavior != "pass\n" && !*first) {
		t.Fatal("wrong directory or flags")
	}
	if *seed == 100 {
		t.Fatal("VIOLATION seed 100: test: unknown form: pve2 sleeps")
	}
	if *list != "" {
		if err := os.WriteFile(*list, []byte(usualHarm), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if listed, _ := os.ReadFile(*known); *seed == 200 && string(listed) != usualHarm {
		t.Fatal("VIOLATION " + usualHarm)
	}

	switch strings.TrimSpace(behavior) {
	case "violate":
		t.Errorf("VIOLATION seed %d: harm: false critical message: pve2 is not down", *seed+*runs-1)
	case "fail":
		t.Error("cannot load the rules")
	case "panic":
		t.Error("VIOLATION seed 1: messages: false-node")
		panic("broken model")
	}
}

func TestOther(t *testing.T) { t.Fatal("only TestChaos may run") }
