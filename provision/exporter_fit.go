package provision

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/steps"
)

// exporterMisfit returns why the package of s.Spec, or else this program, cannot be installed on the nodes, and what to do. It returns ""
// if it can. It is for the commands that run no preflight checks.
func (s *Session) exporterMisfit(ctx context.Context) (string, error) {
	misfit, err := s.exporterCheck()
	if err != nil {
		return "", err
	}

	for _, node := range s.Spec.NodeNames() {
		if len(s.Options.Nodes) > 0 && !slices.Contains(s.Options.Nodes, node) {
			continue
		}

		out, err := s.nodes().Shell(node).Run(ctx, nodes.Query("uname", "-m"))
		if err != nil {
			return "", fmt.Errorf("read the CPU architecture of %s: %w", node, err)
		}
		if why := misfit(strings.TrimSpace(string(out.Stdout))); why != "" {
			return fmt.Sprintf("cannot install the exporter on %s: %s (%s)", node, why, op.PackageAdvice), nil
		}
	}
	return "", nil
}

// exporterCheck returns the check of the package or the program for one CPU architecture.
func (s *Session) exporterCheck() (func(machine string) string, error) {
	file := s.Spec.Spec.Monitoring.Exporter.Package
	if file == "" {
		program, err := s.Program()
		return func(machine string) string { return op.ProgramMisfit(program, machine) }, err
	}

	deb, err := s.Files.Read(file)
	return func(machine string) string {
		switch {
		case err != nil || len(deb) == 0: // the plan reports that
			return ""
		case !steps.IsDeb(deb):
			return file + " is not a Debian package"
		}
		return op.PackageMisfit(deb, machine)
	}, nil
}
