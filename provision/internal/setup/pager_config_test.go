package setup

import (
	"testing"

	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// noFiles is a machine without files.
type noFiles struct{ op.Files }

func TestThePagerUsesTheProgramThatIsInstalled(t *testing.T) {
	for _, c := range []struct{ deb, running, want string }{
		{"", "/root/quorate", programPath},
		{"", packagedPath, packagedPath}, // installs its own package
		{"./quorate.deb", "/root/quorate", packagedPath},
	} {
		e := &op.Env{Spec: &spec.Cluster{}, Redact: &ui.Redactor{}, Files: noFiles{}, Program: func() (op.Program, error) { return op.Program{Path: c.running}, nil }}
		e.Spec.Spec.Monitoring.Exporter.Install, e.Spec.Spec.Monitoring.Exporter.Package = true, c.deb
		e.Spec.Spec.Monitoring.Pager.Notify = []string{"me@example.com"}
		o := &op.Op{Env: e, Ctx: t.Context()}
		if got, err := installedProgram(o); err != nil || got != c.want {
			t.Errorf("package %q, started as %s: the pager runs %s, want %s (%v)", c.deb, c.running, got, c.want, err)
		}
	}
}
