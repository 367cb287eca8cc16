package main

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/connect"
)

func TestACommandAsksWhichCluster(t *testing.T) {
	all := []connect.Monitored{{Name: "lab", Instance: "lab"}, {Name: "hq", Instance: "pve"}}
	for typed, want := range map[string]string{"lab\n": "lab", "lba\npve\n": "hq", "\n": ""} {
		typeOnTerminal(t, typed)
		if got, err := chooseMonitored(all, os.Stdin, os.Stdin); got.Name != want || (err == nil) != (want != "") {
			t.Errorf("%q selects %q (%v), want %q", typed, got.Name, err, want)
		}
	}

	typeOnTerminal(t, "lab\n")
	var file strings.Builder
	_, err := chooseMonitored(all, os.Stdin, &file)
	const want = "this machine monitors the clusters hq, lab: select one, as with --name hq"
	if code, _ := lookupFailure(err); code != exitSyntax || err.Error() != want || file.Len() > 0 {
		t.Errorf("without a terminal: exit %d, %v, %q", code, err, &file)
	}
}

func TestAShortYesIsAskedAgain(t *testing.T) {
	for typed, want := range map[string]bool{"y\nyes\n": true, "Y\nno\n": false, "y\n\n": false, "n\nyes\n": false} {
		typeOnTerminal(t, typed)
		terminal := &provision.Terminal{In: os.Stdin, Out: new(strings.Builder)}
		if got, err := terminal.Confirm("Apply this plan?"); got != want || err != nil {
			t.Errorf("%q confirms: %t (%v)", typed, got, err)
		}
	}
}
