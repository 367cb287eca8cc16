package preflight

import (
	"context"
	"crypto/tls"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// fakeShell runs commands on a node of the fake as its SSH server would.
type fakeShell struct {
	cluster *pvesim.Cluster
	node    int
}

func (s fakeShell) Run(_ context.Context, c nodes.Command) (nodes.Output, error) {
	exit, stdout, stderr := s.cluster.RunCommand(s.node, c.Line(), string(c.Stdin))
	if exit != 0 {
		return nodes.Output{Stdout: stdout, Stderr: stderr}, &nodes.CommandError{Command: c.String(), Code: exit, Stderr: stderr}
	}
	return nodes.Output{Stdout: stdout, Stderr: stderr}, nil
}

// TestExampleOnFreshMachines gathers by the API and shell and runs all checks, as plan does first.
func TestExampleOnFreshMachines(t *testing.T) {
	for version, text := range map[pvesim.Version]string{
		pvesim.V92: example(t),
		pvesim.V84: strings.NewReplacer("major: 9", "major: 8", "release: tentacle", "release: squid").Replace(example(t)),
	} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			spec := parse(t, text)
			o := pvesim.Options{Version: version, Standalone: true, Start: time.Now()}
			for _, n := range spec.Spec.Nodes {
				o.Machines = append(o.Machines, pvesim.Machine{Name: n.Name, Address: n.Management.String() + "/24", Gateway: "10.0.10.1"})
			}
			fake, err := pvesim.New(o)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(fake.Close)
			var targets []nodes.Target
			for i, n := range spec.Spec.Nodes {
				at := fake.Node(i + 1)
				pin, err := pve.ParseFingerprint(at.Fingerprint())
				if err != nil {
					t.Fatal(err)
				}
				api, err := pve.New(pve.Config{
					Endpoints: []string{"https://" + at.Addr()}, Auth: pve.Auth{User: "root@pam", Password: pve.NewSecret("fake-root")},
					TLS: pve.TLSConfig{Verify: func(s tls.ConnectionState) error { return pve.CheckPin(s, pin) }}, Timeout: time.Minute,
				})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = api.Close() })
				targets = append(targets, nodes.Target{Name: n.Name, API: api, Shell: fakeShell{fake, i + 1}})
			}
			seen := nodes.TakeInventory(t.Context(), targets, nodes.Want{Probes: Probes(spec), Now: time.Now})
			r, err := Run(Input{Spec: spec, Facts: &seen, Program: program("linux", true, nil), Now: now}, nil)
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range r.Findings {
				t.Log(f)
				if f.Level == Error || f.Unknown {
					t.Errorf("on a machine as it comes from the installer: %s", f)
				}
			}
			if len(r.Passed) < 40 {
				t.Errorf("only %d checks passed", len(r.Passed))
			}
		})
	}
}
