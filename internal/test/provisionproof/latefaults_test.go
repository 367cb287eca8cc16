package provisionproof

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/steps"
)

// Faults of a cluster that has been built.

// fromJSON puts a reply into what a caller wants of it.
func fromJSON(text string, out any) error { return json.Unmarshal([]byte(text), out) }

func TestALockedGuestIsToldAndChangedOnceItIsFree(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	w.Spec.Spec.Guests[0].Memory = 4096
	w.Fake.SetLock(100, "migrate")
	run, err := w.Apply(t.Context(), nil)
	var step *engine.StepError
	if !errors.As(err, &step) || step.Node != "pve1" || step.Step != "guests" || !strings.Contains(err.Error(), "VM is locked (migrate)") {
		t.Errorf("error %v, want one that names pve1, the step and the lock", err)
	}
	if code := engine.ExitCode(err, run.Result.Changed > 0, nodes.Unreachable); code != operation.ExitError || run.Result.Changed != 0 {
		t.Errorf("exit code %d after %d changes, want %d after none", code, run.Result.Changed, operation.ExitError)
	}
	w.Fake.SetLock(100, "")
	if run := apply(t, w); run.Result.Changed != 1 {
		t.Errorf("%d changes once it is free, want 1", run.Result.Changed)
	}
	if second := apply(t, w); second.Writes > 0 {
		t.Errorf("afterwards %d writes", second.Writes)
	}
}

func TestAGuestThatDoesNotStartIsToldWithTheReason(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	w.Fake.FailStart("vm:100", true) // as on machines whose BIOS has virtualisation off
	run, err := w.Apply(t.Context(), nil)
	var step *engine.StepError
	if !errors.As(err, &step) || step.Step != "ha" || !strings.Contains(err.Error(), `HA state of vm:100 (dns) is "error"`) ||
		!strings.Contains(err.Error(), "start failed: QEMU exited with code 1") || !strings.Contains(err.Error(), "ha-manager set vm:100 --state disabled") {
		t.Errorf("error %v, want one that says why vm:100 does not start, and what to do", err)
	}
	if errors.Is(err, wait.ErrTimeout) || run.Result.Changed == 0 {
		t.Errorf("it was waited for what cannot come (%d changes)", run.Result.Changed)
	}
}

func TestALostTokenSecretIsToldAndMadeAnewOnDemandOnly(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	out := w.Spec.Spec.Monitoring.Token.SecretOut
	old, err := w.Files.Read(out)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Files.Remove(out); err != nil {
		t.Fatal(err)
	}
	p, err := w.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	told := ""
	for _, c := range p.Changes(engine.Noop) {
		if strings.HasPrefix(c.Path, "token/") {
			told = c.String()
		}
	}
	if !strings.Contains(told, out) || !strings.Contains(told, "--rotate-token") {
		t.Errorf("the plan says %q of the token", told)
	}
	w.Change = func(e *steps.Env) { e.RotateToken = true }
	apply(t, w)
	w.Change = nil
	if second := apply(t, w); second.Writes > 0 {
		t.Errorf("afterwards %d writes", second.Writes)
	}
	if _, err := w.end(t.Context()); err != nil { // the new secret works on all nodes
		t.Error(err)
	}
	if now, err := w.Files.Read(out); err != nil || string(now) == string(old) {
		t.Errorf("the secret is the old one, %v", err)
	}
}

func TestATokenExpiresAsThePolicyOfTheClusterRequires(t *testing.T) {
	testkit.Slow(t)
	const day = 24 * 60 * 60
	for policy, limit := range map[string]int64{"max-lifetime=7776000": 90 * day, "require-expiry=1": 366 * day} {
		t.Run(policy, func(t *testing.T) {
			w := newWorld(t, pvesim.V93)
			w.Fake.SetTokenPolicy(policy)
			apply(t, w)
			user, out := w.Spec.Spec.Monitoring.User, w.Spec.Spec.Monitoring.Token.SecretOut
			path := "/access/users/" + user + "/token/" + w.Spec.Spec.Monitoring.Token.ID
			fleet, err := w.Fleet()
			if err != nil {
				t.Fatal(err)
			}
			defer fleet.Close()
			api := fleet.API("pve1")
			left := func() int64 {
				token, err := pve.Read[pve.Token](t.Context(), api, path)
				if err != nil {
					t.Fatal(err)
				}
				return token.Expire.V - w.Fake.Now().Unix()
			}
			if n := left(); n < limit*9/10 || n > limit {
				t.Errorf("the token expires in %d days, want nearly %d", n/day, limit/day)
			}
			if second := apply(t, w); second.Writes > 0 {
				t.Errorf("a second run makes %d writes", second.Writes)
			}
			old, err := w.Files.Read(out)
			if err != nil {
				t.Fatal(err)
			}
			if err := api.Do(t.Context(), "PUT", path, pve.Params{"expire": w.Fake.Now().Unix() + 10*day}, nil); err != nil {
				t.Fatal(err)
			}
			apply(t, w)
			if now, err := w.Files.Read(out); err != nil || string(now) == string(old) || left() < limit*9/10 {
				t.Errorf("a token that expires in 10 days was not renewed: %d days left, error %v", left()/day, err)
			}
			if _, err := w.end(t.Context()); err != nil { // the new secret works on all nodes
				t.Error(err)
			}
		})
	}
}

func TestATokenThatThePolicyForbidsStopsThePlan(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	w.Fake.SetTokenPolicy("require-privilege-separation=1")
	w.Spec.Spec.Monitoring.Token.PrivSep = false
	run, err := w.Apply(t.Context(), nil)
	if err == nil || !strings.Contains(err.Error(), "set privsep: true") || run.Writes > 0 {
		t.Errorf("%d writes and error %v, want none and one that names privsep", run.Writes, err)
	}
}

func TestAReplyThatIsTooSlowIsLookedForNotSentAgain(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	w.Timeout = 3 * time.Second
	w.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/cluster/backup", Slow: 6 * time.Second, Times: 1})
	retried := ""
	_, err := w.Apply(t.Context(), func(e ui.Event) {
		if e.Event == ui.EventRetry {
			retried += e.Text
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(retried, "backup") {
		t.Errorf("it was looked again because of %q", retried)
	}
	posts := 0
	for _, c := range w.Fake.Calls() {
		if c.Method == "POST" && c.Path == "/cluster/backup" {
			posts++
		}
	}
	if posts != 1 {
		t.Errorf("the job was sent %d times", posts)
	}
}

// TestAHalfCutNetworkIsNotTakenForHealthy: one node sees itself alone, the others see it as well.
func TestAHalfCutNetworkIsNotTakenForHealthy(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	if err := w.Fake.SetMembership(3, []int{3}, false); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(30 * time.Second)
	w.Spec.Spec.Guests[0].Memory = 4096
	_, err := w.Apply(t.Context(), nil)
	if err == nil || !strings.Contains(err.Error(), "pve3") {
		t.Errorf("error %v, want one that names pve3", err)
	}
	for _, c := range report(t, w).Checks {
		isRight := c.Result == "ok" || c.Name == "ha-services"
		switch c.Name {
		case "same-view":
			isRight = c.Result == "failed" && strings.Contains(c.Found, "pve3 reports pve1 offline")
		case "matches-file": // the memory was not changed
			isRight = c.Result == "failed"
		}
		if !isRight {
			t.Errorf("verify: %s is %s: %s", c.Name, c.Result, c.Found)
		}
	}
	if err := w.Fake.SetMembership(3, nil, false); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(60 * time.Second)
	apply(t, w)
	if second := apply(t, w); second.Writes > 0 {
		t.Errorf("afterwards %d writes", second.Writes)
	}
}
