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

var (
	seed    = flag.Int("seed", 0, "")
	runs    = flag.Int("runs", 0, "")
	shrink  = flag.Int("shrink", 3, "")
	without = flag.String("without", "", "")
	first   = flag.Bool("first", false, "")
)

func TestChaos(t *testing.T) {
	if _, err := os.Stat("behavior.txt"); err != nil || *shrink != 0 || (behavior != "pass\n" && !*first) {
		t.Fatal("wrong directory or flags")
	}
	if *seed == 200 && *without != "201 203" {
		t.Fatal("VIOLATION seed 201: views: late\n2 of 5 sequences have a violation: [201 203]")
	}
	if *seed == 100 {
		t.Fatal("VIOLATION seed 100: views: late")
	}
	switch strings.TrimSpace(behavior) {
	case "violate":
		t.Errorf("VIOLATION seed %d: messages: false-node: pve2 is not down", *seed+*runs-1)
	case "fail":
		t.Error("cannot load the rules")
	case "panic":
		t.Error("VIOLATION seed 1: messages: false-node")
		panic("broken model")
	}
}

func TestOther(t *testing.T) { t.Fatal("only TestChaos may run") }
