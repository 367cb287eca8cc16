package main

import (
	"slices"
	"testing"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"

	"github.com/quorate/quorate/internal/test/democheck"
)

func TestEachCommandIsRunInTheDemo(t *testing.T) {
	all := addCommands(kingpin.New("quorate", ""), &promslog.Config{})
	var commands, checked []string
	for _, c := range all {
		commands = append(commands, c.clause.FullCommand())
	}
	for _, e := range democheck.Entries() {
		checked = append(checked, e.Command)
		if !slices.Contains(commands, e.Command) || (e.Run == nil) == (e.Lab == "") {
			t.Errorf("the entry %q in internal/test/democheck has no command of this name, or not one of Run and Lab", e.Name())
		}
	}
	for _, command := range commands {
		if !slices.Contains(checked, command) {
			t.Errorf("no test runs `quorate %s` in the demo: add an entry to its group in internal/test/democheck", command)
		}
	}
}
