package provisionproof

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/steps"
)

// withUnits adds to the first node what the simulator has only with real machines: systemd, and `quorate operation check`. The version of
// a program is the content of its file.
type withUnits struct {
	nodes.Set
	fake *pvesim.Cluster
}

func (u withUnits) Shell(string) nodes.Shell { return u }

func (u withUnits) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if program, isCheck := strings.CutSuffix(c.String(), " operation check"); isCheck {
		version, _, _ := u.fake.FileOf(1, program)
		return nodes.Output{Stdout: runner.ReadyText(version)}, nil
	}

	out, err := u.Set.Shell("pve1").Run(ctx, c)
	if strings.Contains(c.String(), "/run/systemd/system") { // the first path that is asked for
		out.Stdout = "yes" + strings.TrimPrefix(out.Stdout, "no")
	}
	return out, err
}

func TestTheAdviceForANodeThatCannotRunAUnitWorks(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter)
	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()

	version := "first"
	findHost := func() error {
		_, err := runner.FindHost(t.Context(), withUnits{fleet, w.Fake}, []string{"pve1"}, nodes.ProgramPaths(), version)
		return err
	}
	setup := func(r advice.Reason) {
		r.Command("quorate setup")
		w.Program = built(version)
		expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)
	}

	advice.Follow(t, "`quorate setup` installs it", findHost, setup)
	version = "second"
	advice.Follow(t, "has another version of quorate;", findHost, setup)

	// The program of a package comes first, and a copy in /usr/local/bin does not replace it.
	w.Fake.SetFile(1, nodes.PackagedProgram, "0.1")
	version = "1" // that of packageFor
	advice.Follow(t, "has another version of quorate;", findHost, func(r advice.Reason) {
		if strings.Contains(r.Text, "--package") {
			must(t, w.Files.Write("./quorate.deb", packageFor(t, "amd64"), 0o644))
			w.Spec.Spec.Monitoring.Exporter.Package = "./quorate.deb"
		}
		setup(r)
	})
}
