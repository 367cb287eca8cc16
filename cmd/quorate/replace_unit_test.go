package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

func planOf(changes ...engine.Change) *engine.Plan {
	return &engine.Plan{Steps: []engine.StepPlan{{Changes: changes}}}
}

func TestAUnitMakesOnlyTheConfirmedChanges(t *testing.T) {
	online := engine.Change{Path: "node/pve3", From: "online", Action: engine.Create}
	dead := engine.Change{Path: "node/pve3", From: "dead", Action: engine.Create}
	text, err := json.Marshal(replacementInput{Confirmed: planOf(online)})
	if err != nil {
		t.Fatal(err)
	}
	for _, now := range []engine.Change{online, dead} {
		u := &replacementUnit{do: func(runner.Work) (runner.Report, error) { return runner.Rendered{}, nil }}
		if err := json.Unmarshal(text, &u.in); err != nil {
			t.Fatal(err)
		}
		_, err := u.Run(t.Context(), provision.PlannedJob{Plan: planOf(now)})
		if ran := u.report != nil; ran != (now.From == "online") || ran != (err == nil) {
			t.Errorf("the node is %s: ran %t, error %v", now.From, ran, err)
		}
	}
}

func TestAUnitAcceptsOnlyTheConfirmedHostKey(t *testing.T) {
	in := replacementInput{Call: &replacement{HostKey: "SHA256:a"}}
	if err := in.confirmHostKeys([]nodes.HostKey{{Fingerprint: "SHA256:a"}}); err != nil {
		t.Error(err)
	}
	if in.confirmHostKeys([]nodes.HostKey{{Fingerprint: "SHA256:b"}}) == nil {
		t.Error("another key is accepted")
	}
}

func TestAUnitReadsTheFilesOfAWorkstationAndNotItsOwn(t *testing.T) {
	files := &runner.FileRecorder{Files: runner.NewFileCopies(map[string][]byte{"notify": []byte("me@example.com")})}
	if _, err := files.Read("notify"); err != nil {
		t.Fatal(err)
	}
	u := &replacementUnit{in: replacementInput{Call: &replacement{}, Files: files.Recorded()}}
	s := u.session(connection{})
	if text, err := s.Files.Read("notify"); string(text) != "me@example.com" {
		t.Errorf("got %q, %v", text, err)
	}
	if _, err := s.Files.Read(os.DevNull); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file of the node: got %v", err)
	}
}

// starterOnPve3 replaces the node on which it runs.
func starterOnPve3(l *operatelab.Lab, stderr io.Writer) *replacementStarter {
	c := &operation.Cluster{Name: l.Cluster.Name, Nodes: l.Cluster.Nodes, Clock: l.Cluster.Clock, OwnNode: "pve3"}
	return &replacementStarter{
		display: &display{connection: connection{redact: &ui.Redactor{}}, cluster: c, stderr: stderr},
		call:    &replacement{Node: "pve3"},
		session: &provisionSession{Spec: &spec.Cluster{Spec: spec.Spec{Nodes: []spec.Node{{Name: "pve1"}, {Name: "pve3"}}}}},
	}
}

func TestThePlanOfAReplacementShowsCriticalProblems(t *testing.T) {
	l := operatelab.New(t, pvesim.V92)
	l.Fake.FailStart("vm:100", true)
	l.Fake.KillGuest(100)
	l.Fake.Advance(10 * time.Minute)

	var stderr bytes.Buffer
	starterOnPve3(l, &stderr).Prepare(t.Context(), planOf(engine.Change{Path: "targets/t.json", Action: engine.Update}))
	operatelab.WantWords(t, stderr.String(), "Critical problems (see `quorate status`):\n  ! HA guest vm:100 (dns) is in state error")
}

func TestOnlyTheCommandWritesTheFilesOfAMachineWithoutTheUnit(t *testing.T) {
	var stderr bytes.Buffer
	s := starterOnPve3(operatelab.New(t, pvesim.V92), &stderr)
	s.Prepare(t.Context(), planOf(engine.Change{Path: "targets/t.json", Action: engine.Update, Text: "write t.json"}))
	if !strings.Contains(stderr.String(), "ends if the terminal is closed: only this machine can write t.json") || s.host.Node != "" {
		t.Errorf("host %q, output %q", s.host.Node, &stderr)
	}
	if !slices.Equal(s.cluster.Names, []string{"pve1"}) {
		t.Errorf("nodes for the unit and the record: %v", s.cluster.Names)
	}
}

func TestAUnitLogsInToANewMachineWithThePasswordOfTheCommand(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	w.Spec.Spec.Monitoring = spec.Monitoring{}
	withoutMonitoring(t, file)
	_, err := w.Apply(t.Context(), nil)
	err = errors.Join(err, w.Fake.SetNodeDown(3, true))
	w.Fake.Advance(5 * time.Minute)
	if err := errors.Join(err, w.Fake.Reinstall(3)); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(time.Minute)
	own, err := readSpec(file)
	if err != nil {
		t.Fatal(err)
	}
	c := connection{spec: own, terminal: &provision.Terminal{}, redact: &ui.Redactor{}, stateDir: t.TempDir()}
	c.options = provision.Connection{Via: nodes.ViaAPI, StateDir: c.stateDir, Now: time.Now}
	if c.fleet, err = provision.Connect(t.Context(), own, c.terminal, c.redact, c.options); err != nil {
		t.Fatal(err)
	}
	defer c.fleet.Close()
	command := &replacementStarter{
		display: &display{connection: connection{spec: &spec.Cluster{}, fleet: c.fleet, terminal: c.terminal}, cluster: &operation.Cluster{}},
		call:    &replacement{Address: w.Fake.Node(3).SSHAddr(), HostKey: w.Fake.Node(3).SSHHostKey(), StaysOff: "pve3"},
		session: &provisionSession{},
		files:   &runner.FileRecorder{},
	}
	u := &replacementUnit{do: func(runner.Work) (runner.Report, error) { return runner.Rendered{}, nil }}
	if u.request.Input, err = command.input(nil); err != nil {
		t.Fatal(err)
	}

	t.Setenv(rootPasswordVariable, "")
	own.Spec.Access = spec.Access{}
	c.redact = &ui.Redactor{}
	if err := u.plan(t.Context(), c); err != nil || u.report == nil {
		t.Errorf("the unit has not begun: %v", err)
	}
	if c.redact.Clean(provisionproof.RootPassword) == provisionproof.RootPassword {
		t.Error("the unit would show the password")
	}
	if u.session(c).JoinPassword.Reveal() != provisionproof.RootPassword {
		t.Error("the unit would join over SSH")
	}

	command.call = &replacement{Node: "pve3"}
	if input, err := command.input(nil); err != nil || !bytes.Contains(input, []byte(`"Password":"","APIPassword":""`)) {
		t.Errorf("the unit of `node remove` gets a password (error: %v)", err)
	}
}
