package main

import (
	"io"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
)

func TestEachDurationFlagTakesTheSameForms(t *testing.T) {
	app := kingpin.New("quorate", "")
	all := addCommands(app, &promslog.Config{})
	found := 0
	for _, command := range all {
		for _, flag := range command.clause.Model().Flags {
			isDuration := flag.Value.Set("90s") == nil && flag.Value.String() == "1m30s"
			if !isDuration {
				continue
			}
			found++
			if err := flag.Value.Set("1h 30min"); err != nil || flag.Value.String() != "1h30m0s" {
				t.Errorf("%s --%s: got %s, %v", command.clause.FullCommand(), flag.Name, flag.Value, err)
			}
		}
	}
	if found < 7 {
		t.Errorf("only %d flags take a duration", found)
	}
}

func TestAWrongDurationNamesItsFlag(t *testing.T) {
	var stderr strings.Builder
	code := run([]string{"shutdown", "--within", "8"}, io.Discard, &stderr)
	want := `--within: "8" is not a duration: write a number with a unit, such as 90s, 30m, 1.5h or 3d`
	if code != exitSyntax || !strings.Contains(stderr.String(), want) {
		t.Errorf("exit code %d: %s", code, &stderr)
	}
}
