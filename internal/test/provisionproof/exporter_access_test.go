package provisionproof

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

const accessQuestion = "choose whether the exporters get TLS and a login"

// wantSecure checks whether all exporters have the certificate and the login of the cluster, or none.
func wantSecure(t *testing.T, w *World, want bool) {
	t.Helper()
	for i, name := range w.Spec.NodeNames() {
		settings, _, _ := w.Fake.FileOf(i+1, theSettings)
		_, _, hasLogin := w.Fake.FileOf(i+1, secure.WebConfig)
		if strings.Contains(settings, secure.Flag) != want || hasLogin != want || strings.Contains(settings, packaging.LocalOnlySetting) {
			t.Errorf("%s: secure should be %t. It has a login: %t, and the settings\n%s", name, want, hasLogin, settings)
		}
	}
}

// withoutExporters returns a cluster whose file has exporters that are not installed yet.
func withoutExporters(t *testing.T) *World {
	t.Helper()
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter)
	return w
}

// forgetAccessAnswer leaves open exporters as 0.13 has installed them: with default flags, they have no drop-in.
func forgetAccessAnswer(t *testing.T, w *World) {
	t.Helper()
	w.Spec.Spec.Monitoring.Exporter.Secure = nil
	for i := range w.Spec.NodeNames() {
		output(t, w, i+1, "rm -f "+theSettings)
	}
}

func openAsOfAnEarlierRelease(t *testing.T) *World {
	t.Helper()
	w := withoutExporters(t)
	expect(t, w, monitoringWith(steps.Flags{Secure: new(false)}), operation.ExitOK)
	forgetAccessAnswer(t, w)
	return w
}

func installPackageByHand(t *testing.T, w *World, node int) {
	t.Helper()
	w.Fake.SetFile(node, "/root/quorate.deb", string(pvesim.Deb("quorate", "1.0")))
	output(t, w, node, "apt-get -y install /root/quorate.deb")
}

func onlyOn(node string, run command) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Nodes = []string{node}
		return run(ctx, s)
	}
}

func TestANewInstallationHasTLSAndALogin(t *testing.T) {
	t.Run("beside a package that was never set up", func(t *testing.T) {
		w := withoutExporters(t)
		installPackageByHand(t, w, 1)
		expect(t, w, plainApply, operation.ExitOK, "create a CA")
		wantSecure(t, w, true)
		applied(t, w, "again", 0)
	})
	t.Run("unless the file turns them off", func(t *testing.T) {
		testkit.Slow(t)
		w := withoutExporters(t)
		w.Spec.Spec.Monitoring.Exporter.Secure = new(false)
		expect(t, w, plainApply, operation.ExitOK, "the status page and the metrics are open")
		wantSecure(t, w, false)
	})
}

func TestTheUpgradeOfOpenExportersAsksOnce(t *testing.T) {
	for name, answer := range map[string]bool{"--secure": true, "--no-secure": false} {
		t.Run(name, func(t *testing.T) {
			w := openAsOfAnEarlierRelease(t)
			w.Program = built("the next release")
			before := len(w.Writes())
			run := monitoringWith(steps.Flags{})
			advice.Follow(t, "anyone who reaches them can read them", attempt(t, w, &run), func(r advice.Reason) {
				if writes := w.Writes()[before:]; len(writes) > 0 || !r.Names(name) {
					t.Errorf("the refusal does not name %s, or comes after the writes %q", name, writes)
				}
				run = monitoringWith(steps.Flags{Secure: &answer})
			})
			wantSecure(t, w, answer)

			// A new installation of one node gets the answer from the others.
			output(t, w, 2, "systemctl disable --now quorate")
			output(t, w, 2, "rm -f "+theSettings+" "+theUnit)
			w.Program = built("a later release")
			expect(t, w, plainApply, operation.ExitOK)
			wantSecure(t, w, answer)
			everywhere(t, w, "the later upgrade", "a later release")
		})
	}
}

func TestTheClusterFileAnswersForOpenExporters(t *testing.T) {
	testkit.Slow(t)
	w := openAsOfAnEarlierRelease(t)
	refused(t, w, plainApply, "set spec.monitoring.exporter.secure")

	w.Spec.Spec.Monitoring.Exporter.Secure = new(true)
	expect(t, w, plainApply, operation.ExitOK, "your own Prometheus and Grafana cannot read the exporters until")
	wantSecure(t, w, true)

	w.Spec.Spec.Monitoring.Exporter.Secure = new(false)
	run := onlyOn("pve1", plainApply)
	advice.Follow(t, "all nodes must change together", attempt(t, w, &run), func(advice.Reason) { run = plainApply })
	wantSecure(t, w, false)
	if _, _, there := w.Fake.FileOf(1, secure.SecretsFile); there {
		t.Error("the secrets stay, so a file without the field would turn TLS on again")
	}
}

func TestAPackageThatOthersCanReadIsNotClosedWithoutAnAnswer(t *testing.T) {
	testkit.Slow(t)
	t.Run("of an earlier release", func(t *testing.T) {
		w := withoutExporters(t)
		installPackageByHand(t, w, 2)
		output(t, w, 2, "rm -f "+theSettings)
		refused(t, w, plainApply, accessQuestion)
	})
	t.Run("opened by hand", func(t *testing.T) {
		w := withoutExporters(t)
		installPackageByHand(t, w, 2)
		for _, line := range []string{"ARGS=--web.listen-address=:9921\n", "QUORATE_LISTEN_ADDRESS=:9921\n"} {
			w.Fake.SetFile(2, packaging.FlagsFile, line)
			refused(t, w, plainApply, accessQuestion)
		}
	})
}

func TestAMachineThatJoinsWithTLSDoesNotCloseTheOthers(t *testing.T) {
	testkit.Slow(t)
	w := machinesFor(t, smallFile(t, pvesim.V93, 4, oneOSD, onlyExporter), pvesim.V93)
	all := w.Spec
	w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, onlyExporter)
	expect(t, w, applyWith(func(s *provision.Session) { s.Secure = new(false) }), operation.ExitOK)
	forgetAccessAnswer(t, w)

	w.Spec = all
	w.Fake.SetFile(4, theSettings, packaging.ClusterArguments(secure.Flag)) // from `quorate setup` on the single node
	refused(t, w, plainApply, accessQuestion)
	expect(t, w, addNode(4, 3, ""), operation.ExitOK, "the status page and the metrics are open")
	wantSecure(t, w, false)
}

func TestPagersAreRefusedUntilTheyCanReadTheExporters(t *testing.T) {
	testkit.Slow(t)
	w := withoutExporters(t)
	for i := range w.Spec.NodeNames() {
		installPackageByHand(t, w, i+1)
	}
	installPagers := applyEdited(func(s *provision.Session) {
		s.Spec.Spec.Monitoring = spec.Monitoring{Pager: spec.Pager{Nodes: s.Spec.NodeNames(), Notify: []string{"me@example.com"}}}
		s.Options.Target = []string{"pager"}
	})

	refused(t, w, installPagers, "listen only on localhost", "run `quorate setup` first")
	expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)
	expect(t, w, installPagers, operation.ExitOK)
	must(t, monitoringGaps(w, 3))
}

func TestAFailedReadDoesNotChangeTLS(t *testing.T) {
	testkit.Slow(t)
	installed := func(t *testing.T) *World {
		w := withoutExporters(t)
		expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)
		return w
	}
	for name, tt := range map[string]struct {
		cluster func(*testing.T) *World
		paths   []string
	}{
		"open":   {openAsOfAnEarlierRelease, []string{theUnit, theSettings, packaging.FlagsFile}},
		"secure": {installed, []string{secure.SecretsFile, secure.PasswordFile, theSettings, secure.KeyPairFile}},
	} {
		t.Run(name, func(t *testing.T) {
			w := tt.cluster(t)
			before := len(w.Writes())
			for _, path := range tt.paths {
				o := start(t.Context(), t, w, monitoringWith(steps.Flags{}), func(what string, _ bool) error {
					if strings.Contains(what, path) {
						return context.DeadlineExceeded
					}
					return nil
				})
				if writes := w.Writes()[before:]; o.code == operation.ExitOK || len(writes) > 0 || strings.Contains(o.said, accessQuestion) {
					t.Fatalf("without %s: exit code %d, writes %q\n%s", path, o.code, writes, o.said)
				}
			}
		})
	}
}

func TestAnInterruptedSwitchToTLSNeedsNoSecondAnswer(t *testing.T) {
	testkit.Slow(t)
	w := openAsOfAnEarlierRelease(t)
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	start(ctx, t, w, monitoringWith(steps.Flags{Secure: new(true)}), func(string, bool) error {
		if settings, _, _ := w.Fake.FileOf(1, theSettings); strings.Contains(settings, secure.Flag) {
			kill()
		}
		return ctx.Err()
	})
	if _, _, switched := w.Fake.FileOf(3, theSettings); switched {
		t.Fatal("the run was not cut off between the nodes")
	}

	expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)
	wantSecure(t, w, true)
	expect(t, w, undoSetup, operation.ExitOK)
	expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK, "create a CA")
	wantSecure(t, w, true)
}

func TestSomeRunsKeepOpenExportersWithoutAnAnswer(t *testing.T) {
	testkit.Slow(t)
	w := openAsOfAnEarlierRelease(t)
	expect(t, w, onlyOn("pve1", monitoringWith(steps.Flags{})), operation.ExitOK, "the status page and the metrics are open")
	wantSecure(t, w, false)
	refused(t, w, plainApply, accessQuestion)

	for i := range w.Spec.NodeNames() {
		w.Fake.SetFile(i+1, packaging.FlagsFile, "ARGS=--web.config.file=/etc/web.yml\n")
	}
	expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)
	wantSecure(t, w, false)
}

func TestUndoDoesNotOpenAPackageThatWasNeverSetUp(t *testing.T) {
	testkit.Slow(t)
	w := withoutExporters(t)
	installPackageByHand(t, w, 1)
	expect(t, w, undoSetup, operation.ExitOK)
	if settings, _, _ := w.Fake.FileOf(1, theSettings); !strings.Contains(settings, packaging.LocalOnlySetting) {
		t.Errorf("the settings are %q", settings)
	}
}

func TestTLSDoesNotChangeWithoutThePagers(t *testing.T) {
	testkit.Slow(t)
	w := withoutExporters(t)
	m := &w.Spec.Spec.Monitoring
	m.Exporter.Secure = new(false)
	m.Pager.Nodes = w.Spec.NodeNames()
	m.Pager.Notify = []string{"me@example.com"}
	apply(t, w)

	m.Exporter.Secure = new(true)
	m.Pager = spec.Pager{} // as after `quorate pager install`
	var run command = plainApply
	runSetup := func(r advice.Reason) {
		r.Command("quorate setup --secure")
		m.Pager.Nodes = w.Spec.NodeNames() // setup finds them
		expect(t, w, monitoringWith(steps.Flags{Secure: new(true)}), operation.ExitOK)
		m.Pager = spec.Pager{}
	}
	advice.Follow(t, "this run does not update the pagers on", attempt(t, w, &run), runSetup)
	wantSecure(t, w, true)

	// New secrets have a new CA and login, and give the Alertmanagers a new key.
	oldKey := peerKey(t, w)
	output(t, w, 1, "rm -f "+secure.SecretsFile)
	advice.Follow(t, "this run does not update the pagers on", attempt(t, w, &run), runSetup)
	if key := peerKey(t, w); key == "" || key == oldKey {
		t.Error("the Alertmanagers have no new key")
	}
}

func TestAnInterruptedInstallationIsNeverOpen(t *testing.T) {
	testkit.Slow(t)
	w := withoutExporters(t)
	w.Spec.Spec.Monitoring.Token.SecretOut = "token" // each run of a test has a new state directory
	for allowed, finished := 1, false; !finished; allowed += 2 {
		ctx, kill := context.WithCancel(t.Context())
		made := 0
		o := start(ctx, t, w, monitoringWith(steps.Flags{}), func(_ string, reads bool) error {
			if !reads {
				made++
			}
			if made > allowed {
				kill()
			}
			return ctx.Err()
		})
		kill()

		if finished = made <= allowed; finished {
			o.must(t, operation.ExitOK)
		}
		for i, name := range w.Spec.NodeNames() {
			settings, _, _ := w.Fake.FileOf(i+1, theSettings)
			if _, runs := w.Fake.Runs(i+1, "quorate"); runs && !strings.Contains(settings, secure.Flag) {
				t.Fatalf("after %d writes, %s is open", allowed, name)
			}
		}
	}
	wantSecure(t, w, true)
	for i, name := range w.Spec.NodeNames() {
		must(t, refusal(w, output(t, w, 1, "cat "+secure.CAFile), i+1, name))
	}
	expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK, "Nothing to change")
}
