package provisionproof

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// Each command that installs exporters refuses before its first change, with the same advice.
func TestWhatDoesNotFitTheNodesChangesNothing(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter), pvesim.V93)
	expect(t, w, applyEdited(func(s *provision.Session) { s.Spec.Spec.Monitoring = spec.Monitoring{} }), operation.ExitOK)
	writes := len(w.Writes())

	for _, tt := range []struct {
		program steps.Program
		deb     []byte
		why     string
	}{
		{program: steps.Program{OS: "darwin", Arch: "arm64"}, why: "built for darwin/arm64"},
		{program: steps.Program{OS: "linux", Arch: "arm64", Cgo: true}, why: "x86_64, but this quorate was built for linux/arm64"},
		{program: steps.Program{OS: "linux", Arch: "amd64"}, why: "static build"},
		{deb: []byte("a program"), why: "quorate.deb is not a Debian package"},
		{deb: packageFor(t, "arm64"), why: "x86_64, but the package is for arm64"},
	} {
		w.Program = func() (steps.Program, error) { return tt.program, nil }
		file := ""
		if tt.deb != nil {
			file = "./quorate.deb"
		}

		// session prepares a command as its flags do.
		session := func(s *provision.Session) {
			s.Spec = new(*s.Spec)
			s.Spec.Spec.Monitoring.Exporter.Package = file
			s.Preflight = true
			s.Files = w.Files
			if err := w.Files.Write("./quorate.deb", tt.deb, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		setup := func(ctx context.Context, s *provision.Session) (int, error) {
			session(s)
			return operation.ExitError, s.PrepareSetup(ctx, file)
		}

		const advice = "build the package with `make deb`"
		expect(t, w, setup, operation.ExitError, tt.why, advice)
		expect(t, w, applyEdited(session), operation.ExitPreflight, tt.why, advice)
	}

	if len(w.Writes()) != writes {
		t.Errorf("the refused runs have written %v", w.Writes()[writes:])
	}
}

// packageFor returns an empty Debian package for an architecture.
func packageFor(t *testing.T, arch string) []byte {
	t.Helper()
	const script = `umask 022; mkdir -p p/DEBIAN; cat >p/DEBIAN/control; "$0" -Zgzip -b p p.deb >&2; cat p.deb`
	build := exec.CommandContext(t.Context(), "sh", "-ec", script, testkit.Program(t, "dpkg-deb", "dpkg"))
	build.Dir = t.TempDir()
	build.Stdin = strings.NewReader("Package: quorate\nVersion: 1\nArchitecture: " + arch + "\n")

	deb, err := build.Output()
	if err != nil {
		t.Fatal(err)
	}
	return deb
}
