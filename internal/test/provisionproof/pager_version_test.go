package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
)

func TestAPagerGetsNoLoginThatItsProgramLacks(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	output(t, w, 2, "rm -f "+pager.PasswordFile)
	installPagers := applyEdited(func(s *provision.Session) { s.Options.Target = []string{"pager"} })

	upgrade := w.Fake.Inject(pvesim.Rule{Command: "quorate --version", Body: "quorate, version 0.14.0 (branch: main, revision: 24f8d7a6)\n"})
	refused(t, w, installPagers, "quorate 0.14.0 is too old for this pager", "run `quorate setup`")

	upgrade()
	expect(t, w, installPagers, operation.ExitOK)
}

// After an upgrade of the package, the relay ends itself, and systemd starts the new program some seconds later.
func TestAPlanWaitsForARelayThatSystemdRestarts(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	restarts := pvesim.Rule{Command: "is-active " + pager.RelayUnit, Node: 1, Status: 3, Body: "activating\n"}

	forGood := w.Fake.Inject(restarts)
	expect(t, w, planWith("--target pager"), operation.ExitOK, "pve1: start "+pager.RelayUnit)
	forGood()

	// A relay that crashes is active in one of six samples. A rule counts only the commands that no earlier rule has answered.
	var ends []func()
	for range 5 {
		restarts.Times = 5
		ends = append(ends, w.Fake.Inject(restarts), w.Fake.Inject(pvesim.Rule{Command: restarts.Command, Node: 1, Body: "active\n", Times: 1}))
	}
	expect(t, w, planWith("--target pager"), operation.ExitOK, "pve1: start "+pager.RelayUnit)
	for _, end := range ends {
		end()
	}

	w.Fake.Inject(restarts)
	expect(t, w, planWith("--target pager"), operation.ExitOK, "Nothing to change")
}
