package acceptance

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// coupled are the machines of a file, on a fake that is coupled to the lab.
func coupled(t *testing.T, l *lab.Lab, cluster *spec.Cluster) (*provisionproof.World, *coupling) {
	t.Helper()
	c := &coupling{Coupling: l.NewCoupling(t.Context(), t.Logf)}
	w, err := provisionproof.NewWorld(cluster, pvesim.V92, c.options, func(o *pvesim.Options) { o.Real = 0 })
	if err != nil {
		t.Fatal(err)
	}
	w.Idle, w.Parallel = c.wait, 2
	w.Timeout = 3 * cephAnswers // a request waits while a command is given
	ended := make(chan struct{})
	go func() { defer close(ended); c.Run(w.Fake, func(err error) { t.Error(err) }) }()
	t.Cleanup(func() {
		<-ended
		w.Fake.Close()
	})
	return w, c
}

// start is one start of the program.
func start(t *testing.T, w *provisionproof.World, wrap func(nodes.Set) nodes.Set, do func(*provision.Session) (int, error)) (code int, said string, err error) {
	t.Helper()
	fleet, err := w.Fleet()
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	var out bytes.Buffer
	begun := time.Now()
	code, err = do(&provision.Session{
		Spec: w.Spec, Nodes: wrap(fleet), Clock: w, Resolver: provisionproof.Secrets{}, Files: w.Files, Program: w.Program, Redact: &ui.Redactor{}, StateDir: t.TempDir(),
		Out: &out, Err: &out, Format: provision.FormatText, Verbose: true, Options: engine.Options{Parallel: w.Parallel},
	})
	t.Logf("exit code %d after %s", code, time.Since(begun).Round(time.Millisecond))
	return code, out.String(), err
}

// apply is `quorate provision apply`.
func apply(t *testing.T, w *provisionproof.World) (code int, said string, err error) {
	t.Helper()
	unchanged := func(s nodes.Set) nodes.Set { return s }
	return start(t, w, unchanged, func(s *provision.Session) (int, error) { return s.Apply(t.Context(), nil) })
}

type cephStatus struct {
	Health struct {
		Status string
		Checks map[string]any
	}
	Quorum []string `json:"quorum_names"`
	OSDs   struct {
		All int `json:"num_osds"`
		Up  int `json:"num_up_osds"`
		In  int `json:"num_in_osds"`
	} `json:"osdmap"`
	PGs struct {
		All    int `json:"num_pgs"`
		States []struct {
			Name  string `json:"state_name"`
			Count int
		} `json:"pgs_by_state"`
	} `json:"pgmap"`
}

// askCeph is what the real Ceph answers. It uses the lab's connection: each start of the ceph program takes a second of CPU.
func askCeph[T any](t *testing.T, l *lab.Lab, command ...string) T {
	t.Helper()
	var v T
	out, err := l.AskCeph(t.Context(), strings.Join(command, " "))
	if err == nil {
		err = json.Unmarshal(out, &v)
	}
	if err != nil {
		t.Fatalf("ceph %s: %v", strings.Join(command, " "), err)
	}
	return v
}
