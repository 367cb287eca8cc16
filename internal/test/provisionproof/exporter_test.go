package provisionproof

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

// The files of the exporter on a node.
const (
	theProgram  = "/usr/local/bin/quorate"
	theUnit     = "/etc/systemd/system/quorate.service"
	theSettings = "/etc/systemd/system/quorate.service.d/cluster.conf"
)

// built is a program of which only the bytes matter.
func built(data string) steps.ProgramSource {
	return func() (steps.Program, error) {
		return steps.Program{Path: "/root/quorate", OS: "linux", Arch: "amd64", Cgo: true, Data: []byte(data)}, nil
	}
}

// applied applies the file, and expects as many writes as want, or any if want is negative.
func applied(t *testing.T, w *World, what string, want int) {
	t.Helper()
	run, err := w.Apply(t.Context(), nil)
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
	if want >= 0 && run.Writes != want {
		t.Errorf("%s: %d writes, want %d", what, run.Writes, want)
	}
	if unknown := w.Fake.SSHErrors(); len(unknown) > 0 {
		t.Errorf("%s: unknown commands %q", what, unknown)
	}
}

// everywhere checks what the exporter of every node runs.
func everywhere(t *testing.T, w *World, what, want string) {
	t.Helper()
	for i, n := range w.Spec.Spec.Nodes {
		if runs, ok := w.Fake.Runs(i+1, "quorate"); !ok || runs != want {
			t.Errorf("%s: %s runs %q (%t), want %q", what, n.Name, runs, ok, want)
		}
	}
}

func TestTheExporterOnTheNodesIsTheQuorateThatRuns(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	w.Program = built("the first")
	applied(t, w, "first apply", -1)
	everywhere(t, w, "first apply", "the first")
	for i := range w.Spec.Spec.Nodes {
		unit, mode, _ := w.Fake.FileOf(i+1, theUnit)
		if mode != "0644" || !strings.HasSuffix(unit, packaging.Unit(theProgram)) || strings.Contains(unit, "/usr/bin/quorate") {
			t.Errorf("node %d: unit with mode %s:\n%s", i+1, mode, unit)
		}
		settings, _, _ := w.Fake.FileOf(i+1, theSettings)
		if want := "[Service]\nEnvironment=\"CLUSTER_ARGS=--ceph.keyring=" + w.Spec.Spec.Monitoring.Cephx.Keyring + "\"\n"; !strings.HasSuffix(settings, want) {
			t.Errorf("node %d: settings\n%s", i+1, settings)
		}
	}
	applied(t, w, "again", 0)

	w.Program = built("the second")
	applied(t, w, "upgrade", 3*6) // upload, stop, move; reload, enable, start
	everywhere(t, w, "upgrade", "the second")
	applied(t, w, "again", 0)

	w.Spec.Spec.Monitoring.Exporter.Port = 9100
	applied(t, w, "another port", -1)
	if text, _, _ := w.Fake.FileOf(2, theSettings); !strings.Contains(text, `"CLUSTER_ARGS=--web.listen-address=:9100 --ceph`) {
		t.Errorf("settings:\n%s", text)
	}
	applied(t, w, "again", 0)
	w.Spec.Spec.Monitoring.Exporter.Port, w.Spec.Spec.Monitoring.Cephx.Name = 9921, ""
	applied(t, w, "all as usual", -1)
	if text, _, _ := w.Fake.FileOf(2, theSettings); !strings.HasSuffix(text, packaging.ClusterArguments()) {
		t.Errorf("settings with default values were left behind:\n%s", text)
	}
	applied(t, w, "again", 0)
}

func TestAnUpgradeOfTheExporterThatIsCutOffEndsWithTheNewOneRunning(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	w.Program = built("0")
	applied(t, w, "first apply", -1)
	w.Target = []string{"exporter"}
	points, every := 0, 5/testkit.Effort()
	for k := 1; ; k += every {
		w.Program = built(fmt.Sprint(k))
		killed := false
		w.Fake.CrashAfter(k, func() { killed = true })
		_, err := w.Apply(t.Context(), nil)
		w.Fake.CrashAfter(0, nil)
		if !killed {
			if err != nil {
				t.Fatal(err)
			}
			break
		}
		points++
		applied(t, w, fmt.Sprintf("after crash point %d", k), -1)
		everywhere(t, w, fmt.Sprintf("after crash point %d", k), fmt.Sprint(k))
		applied(t, w, fmt.Sprintf("again after crash point %d", k), 0)
	}
	if points < 3*7/every {
		t.Errorf("%d crash points, fewer than writes", points)
	}
}

func TestTheExporterFromAPackage(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	put := func(version string) {
		if err := w.Files.Write("./quorate.deb", pvesim.Deb("quorate", version), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	w.Program = built("copied")
	applied(t, w, "the program", -1)
	put("1.0")
	w.Spec.Spec.Monitoring.Exporter.Package = "./quorate.deb"
	applied(t, w, "the package instead", -1)
	everywhere(t, w, "the package instead", "1.0")
	if _, _, there := w.Fake.FileOf(1, theUnit); there {
		t.Error("the unit of the copied program hides that of the package")
	}
	if to, mode, _ := w.Fake.FileOf(1, theProgram); mode != "link" || to != "/usr/bin/quorate" {
		t.Errorf("the copied program hides that of the package: %s %q", mode, to)
	}
	applied(t, w, "again", 0)
	put("1.1")
	applied(t, w, "a newer package", 3*7) // upload, stop, install, move; reload, enable, start
	everywhere(t, w, "a newer package", "1.1")
	applied(t, w, "again", 0)
	if exit, _, errs := w.Fake.RunCommand(2, "install -D -m 0644 /dev/stdin "+theUnit, "[Service]\nExecStart=/opt/quorate serve\n"); exit != 0 {
		t.Fatal(errs)
	}
	applied(t, w, "with a unit of the user's own", 0)
	output(t, w, 2, "rm -f "+theUnit)
	w.Spec.Spec.Monitoring.Exporter.Package = ""
	program := packableProgram(t, "/root/quorate")
	w.Program = func() (steps.Program, error) { return program, nil }
	expect(t, w, plainApply, operation.ExitOK, "pve1: install quorate_", "pve3: install quorate_")
	if to, mode, _ := w.Fake.FileOf(1, theProgram); mode != "link" || to != "/usr/bin/quorate" {
		t.Errorf("without a package in the file, a copy hides the installed one: %s %q", mode, to)
	}
	applied(t, w, "the program as a package", 0)
}

// packableProgram returns a program from which a package can be built: a Go program for Linux with purego. The real one is too large to
// pack quickly, so gofmt gets that dependency in place of two lines of the same length.
func packableProgram(t *testing.T, path string) steps.Program {
	t.Helper()
	data, err := os.ReadFile(testkit.Program(t, "gofmt", "golang-go"))
	must(t, err)
	data = bytes.ReplaceAll(data, []byte("build\t-buildmode=exe\nbuild\t-compiler=gc\n"), []byte("dep\tgithub.com/ebitengine/purego\tv0.0.0\n"))
	return steps.Program{Path: path, OS: "linux", Arch: "amd64", Cgo: true, Data: data}
}

func TestAnInstalledPackageIsNotInstalledAgain(t *testing.T) {
	testkit.Slow(t)
	program := packableProgram(t, packaging.PackagedProgram)
	data := program.Data
	_, deb, err := program.Package()
	must(t, err)

	w := newWorld(t, pvesim.V93)
	w.Program = func() (steps.Program, error) { return program, nil }
	installByHand := func(node int, deb, program []byte) {
		for _, c := range []struct{ command, input string }{
			{"install -D -m 0644 /dev/stdin /root/quorate.deb", string(deb)},
			{"apt-get -y install /root/quorate.deb", ""},
			{"install -D -m 0755 /dev/stdin " + packaging.PackagedProgram, string(program)},
		} {
			if exit, _, errs := w.Fake.RunCommand(node, c.command, c.input); exit != 0 {
				t.Fatal(errs)
			}
		}
	}
	installByHand(1, deb, data)
	installByHand(2, deb, []byte("another build of this version"))
	installByHand(3, pvesim.Deb("quorate", "0.1"), data)

	expect(t, w, plainApply, operation.ExitOK, "pve1: keep a copy of the installed", "pve2: install quorate_", "pve3: install quorate_")
	if count := strings.Count(strings.Join(w.Writes(), "\n"), "--reinstall"); count != 2 {
		t.Errorf("%d installations, want 2", count)
	}
	if kept, _, _ := w.Fake.FileOf(1, "/var/cache/quorate/quorate.deb"); kept != string(deb) {
		t.Error("pve1 has no copy of the package, so `setup --undo` would keep its exporter")
	}
	applied(t, w, "again", 0)

	// The same release, started on a workstation, must not hide the packages behind a copy.
	program.Path = "/home/me/quorate"
	applied(t, w, "from a workstation", 0)
}

func TestAProgramThatDoesNotRunOnTheNodeReplacesNone(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	w.Program = built("good")
	applied(t, w, "first apply", -1)
	w.Program = built("bad")
	defer w.Fake.Inject(pvesim.Rule{Command: "/usr/local/bin/quorate.new --version", Status: 1, Reason: "version `GLIBC_2.41' not found"})()
	_, err := w.Apply(t.Context(), nil)
	if err == nil || !strings.Contains(err.Error(), "GLIBC_2.41") || !strings.Contains(err.Error(), "Debian 12") {
		t.Errorf("error %v", err)
	}
	everywhere(t, w, "after the refusal", "good")
}

func TestVerifyTellsOfAnExporterThatDoesNotRun(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	applied(t, w, "first apply", -1)
	look := func() ui.Check {
		e, closer, err := w.Env()
		if err != nil {
			t.Fatal(err)
		}
		defer closer.Close()
		r := provision.Verify(t.Context(), e, provision.VerifyOptions{})
		i := slices.IndexFunc(r.Checks, func(c ui.Check) bool { return c.Name == "exporters" })
		if i < 0 {
			t.Fatalf("no such check in %+v", r.Checks)
		}
		return r.Checks[i]
	}
	if c := look(); c.Result != ui.OK {
		t.Errorf("%+v", c)
	}
	if exit, _, errs := w.Fake.RunCommand(2, "systemctl stop quorate", ""); exit != 0 {
		t.Fatal(errs)
	}
	if c := look(); c.Result != ui.Failed || !strings.Contains(c.Found, "pve2") {
		t.Errorf("%+v", c)
	}
}

func TestThePagerIsPutOnNodesOnceAndChangedWithItsFile(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	names := w.Spec.NodeNames()
	w.Spec.Spec.Monitoring.Pager.Nodes = names[:2]
	w.Spec.Spec.Monitoring.Pager.Notify = []string{"me@example.com"}
	applied(t, w, "first apply", -1)
	for i := range names {
		text, mode, there := w.Fake.FileOf(i+1, pager.NotifyFile)
		if there != (i < 2) || there && (mode != "0600" || !strings.Contains(text, "me@example.com")) {
			t.Errorf("%s: addresses %q, mode %s", names[i], text, mode)
		}
		for _, unit := range install.Units() {
			if _, runs := w.Fake.Runs(i+1, strings.TrimSuffix(unit, ".service")); runs != (i < 2) {
				t.Errorf("%s: %s runs: %t", names[i], unit, runs)
			}
		}
	}
	applied(t, w, "again", 0)

	w.Spec.Spec.Monitoring.Pager.Notify = []string{"you@example.com"}
	applied(t, w, "another address", 2*5) // stop, write; reload, enable, start
	applied(t, w, "again", 0)

	w.Spec.Spec.Monitoring.Pager.Notify = nil // as for `quorate pager install` without --notify, to upgrade
	applied(t, w, "without addresses", 0)
	w.Spec.Spec.Monitoring.Pager.Heartbeat = "https://hc.example/1"
	applied(t, w, "a heartbeat", -1)
	if text, _, _ := w.Fake.FileOf(2, pager.NotifyFile); !strings.Contains(text, "you@example.com\nheartbeat https://hc.example/1\n") {
		t.Errorf("the addresses did not stay: %q", text)
	}

	for path, text := range map[string]string{
		"/etc/default/quorate": "# --web.config.file=/old\nARGS=\"--web.config.file=/etc/quorate/web.yml --web.listen-address=:9100\"\n",
		"/etc/quorate/web.yml": "tls_server_config:\n  cert_file: c.pem\nbasic_auth_users:\n  prometheus: hash\n",
	} {
		if exit, _, errs := w.Fake.RunCommand(3, "install -D -m 0600 /dev/stdin "+path, text); exit != 0 {
			t.Fatal(errs)
		}
	}
	applied(t, w, "an exporter with TLS and a login", -1)
	prometheus, _, _ := w.Fake.FileOf(1, "/etc/quorate-pager/prometheus.yml")
	targets, _, _ := w.Fake.FileOf(1, install.TargetsFile)
	prometheus += targets
	for _, want := range []string{`:9100"`, `"__scheme__": "https"`, "username: quorate-pager"} {
		if !strings.Contains(prometheus, want) {
			t.Errorf("%q is missing:\n%s", want, prometheus)
		}
	}
	if password, mode, _ := w.Fake.FileOf(1, "/etc/quorate-pager/exporters"); len(password) != 64 || mode != "0600" || strings.Contains(prometheus, password) {
		t.Errorf("password %q with mode %s", password, mode)
	}
	applied(t, w, "again", 0)
}
