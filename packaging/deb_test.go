package packaging

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/test/testkit"
)

// programs is built without flags, as the tests are, so that no package is compiled a second time.
var programs = &testkit.Build{Programs: []string{"quorate"}}

func TestMain(m *testing.M) { programs.Main(m) }

// need skips in a quick run, and where the machine is not one that builds packages.
func need(t *testing.T, programs ...string) {
	t.Helper()
	testkit.Slow(t)
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("needs %s", p)
		}
	}
}

func command(t *testing.T, name string, args ...string) string {
	t.Helper()
	c := exec.Command(name, args...)
	c.Env = append(os.Environ(), "LC_ALL=C")
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// packed writes the Debian package of a program and returns its path.
func packed(t *testing.T, program, version string) string {
	t.Helper()
	data, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	d := Deb{Program: data, Copyright: []byte("Apache-2.0\n"), Version: version}
	name, archive, err := d.Build()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, archive, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// linked are the packages whose libraries a program is linked with, and those that it loads later.
func linked(t *testing.T, program string) []string {
	t.Helper()
	paths := map[string]string{}
	for _, l := range strings.Split(command(t, "ldd", program), "\n") {
		if f := strings.Fields(l); len(f) > 2 && f[1] == "=>" {
			paths[f[0]] = f[2]
		}
	}
	out := []string{"librados2", "libcmap4", "libquorum5", "libvotequorum8"}
	for _, l := range strings.Split(command(t, "objdump", "-p", program), "\n") {
		f := strings.Fields(l)
		if len(f) != 2 || f[0] != "NEEDED" {
			continue
		}
		real, err := filepath.EvalSymlinks(paths[f[1]])
		if err != nil {
			t.Fatal(err)
		}
		// A machine with /usr merged may know a library by its name in /lib.
		owner, err := exec.Command("dpkg", "-S", real).Output()
		if err != nil {
			owner = []byte(command(t, "dpkg", "-S", strings.TrimPrefix(real, "/usr")))
		}
		name, _, _ := strings.Cut(string(owner), ":")
		out = append(out, name)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func TestThePackageIsInstalledEnabledAndPurged(t *testing.T) {
	need(t, "dpkg", "dpkg-deb", "objdump", "ldd")
	program := programs.Path(t, "quorate")
	deb := packed(t, program, "v1.2.3-4-gabc")
	if name := filepath.Base(deb); !strings.HasPrefix(name, "quorate_1.2.3+4+gabc_") {
		t.Errorf("it is called %s", name)
	}
	var depends []string
	for _, d := range strings.Split(command(t, "dpkg-deb", "-f", deb, "Depends"), ", ") {
		depends = append(depends, strings.Fields(d)[0])
	}
	slices.Sort(depends)
	if want := linked(t, program); !slices.Equal(depends, want) {
		t.Errorf("depends on %q, and is linked with %q", depends, want)
	}

	root := t.TempDir()
	if err := os.MkdirAll(filepath.Join(root, "var/lib/dpkg/updates"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, f := range []string{"status", "available"} {
		if err := os.WriteFile(filepath.Join(root, "var/lib/dpkg", f), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	dpkg := func(args ...string) {
		command(t, "dpkg", append([]string{"--root=" + root, "--force-script-chrootless", "--force-depends", "--force-not-root", "--log=/dev/null", "--path-include=*"}, args...)...)
	}
	dpkg("--install", deb)
	const link = "/etc/systemd/system/multi-user.target.wants/quorate.service"
	const dropIn = "/etc/systemd/system/quorate.service.d/cluster.conf"
	want := []string{
		"/etc/default/quorate", link, dropIn, "/usr/bin/quorate", "/usr/lib/systemd/system/quorate.service",
		"/usr/share/doc/quorate/examples/core-inhibit-rules.yml",
		"/usr/share/doc/quorate/copyright", "/usr/share/doc/quorate/examples/core.yaml", "/usr/share/bash-completion/completions/quorate",
		"/usr/share/fish/vendor_completions.d/quorate.fish", "/usr/share/zsh/vendor-completions/_quorate",
	}
	pages, _ := filepath.Glob("man/*.1")
	for _, page := range pages {
		want = append(want, "/usr/share/man/man1/"+filepath.Base(page)+".gz")
	}
	nutExamples, _ := filepath.Glob("../examples/nut/*/*")
	for _, file := range append(nutExamples, "../examples/nut/quorate") {
		want = append(want, "/usr/share/doc/quorate/"+strings.TrimPrefix(file, "../"))
	}
	for _, name := range []string{
		"alertmanager.yml", "quorate.tmpl", "heartbeat.yaml", "systemd/quorate@.service", "systemd/flags", "kubernetes/exporter.yaml",
		"compose/compose.yaml", "compose/env.example", "compose/prometheus.yml",
	} {
		want = append(want, "/usr/share/doc/quorate/examples/"+name)
	}
	for name, text := range manual.Files() {
		want = append(want, "/usr/share/doc/quorate/"+name)
		if have, err := os.ReadFile(root + "/usr/share/doc/quorate/" + name); err != nil || !slices.Equal(have, text) {
			t.Errorf("%s is not as in the program (%v)", name, err)
		}
	}
	slices.Sort(want)
	if have := found(t, root, "/var"); !slices.Equal(have, want) {
		t.Errorf("installed %q", have)
	}
	if to, err := os.Readlink(root + link); err != nil || to != "/usr/lib/systemd/system/quorate.service" {
		t.Errorf("enabled is %q (%v)", to, err)
	}
	if has, err := os.ReadFile(root + "/usr/lib/systemd/system/quorate.service"); err != nil || string(has) != Unit("/usr/bin/quorate") {
		t.Errorf("another unit than that in the program (%v)", err)
	}
	command(t, root+"/usr/bin/quorate", "--version")
	dpkg("--remove", "quorate")
	if have := found(t, root, "/var"); !slices.Equal(have, []string{"/etc/default/quorate", link, dropIn}) {
		t.Errorf("left when removed: %q", have)
	}
	for _, f := range []string{"pve-token", "ceph.client.quorate.keyring", "notes"} {
		if err := os.MkdirAll(root+"/etc/quorate", 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+"/etc/quorate/"+f, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	dpkg("--purge", "quorate")
	if have := found(t, root, "/var"); !slices.Equal(have, []string{"/etc/quorate/notes"}) {
		t.Errorf("left when purged: %q", have)
	}
}

// found are the files and links below root, without those below except.
func found(t *testing.T, root, except string) []string {
	t.Helper()
	var out []string
	err := filepath.WalkDir(root, func(p string, d fs.DirEntry, err error) error {
		if name := strings.TrimPrefix(p, root); err == nil && !d.IsDir() && !strings.HasPrefix(name, except) {
			out = append(out, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestAStaticProgramIsNotPackaged(t *testing.T) {
	without, err := os.ReadFile("/bin/true")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := (Deb{Program: without, Version: "1.0"}).Build(); err == nil || !strings.Contains(err.Error(), "static build") {
		t.Errorf("error %v", err)
	}
	if _, _, err := (Deb{Program: []byte("MZ"), Version: "1.0"}).Build(); err == nil || !strings.Contains(err.Error(), "not built for Linux") {
		t.Errorf("error %v", err)
	}
}

func TestDebVersionsHaveTheOrderOfTheReleases(t *testing.T) {
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip("needs dpkg")
	}
	versions := []string{"abc1234", "v0.9.0", "v1.0.0-alpha1", "v1.0.0-rc1", "v1.0.0-rc1-3-gabc1234", "v1.0.0-rc2", "v1.0.0", "v1.0.0-3-gabc1234", "v1.0.1"}
	for i, newer := range versions[1:] {
		if err := exec.Command("dpkg", "--compare-versions", DebVersion(versions[i]), "lt", DebVersion(newer)).Run(); err != nil {
			t.Errorf("%s (%s) is not older than %s (%s): %v", versions[i], DebVersion(versions[i]), newer, DebVersion(newer), err)
		}
	}
}

func TestSystemdUnderstandsTheUnit(t *testing.T) {
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("needs systemd-analyze")
	}
	file := filepath.Join(t.TempDir(), "quorate.service")
	// That the program exists is checked too.
	if err := os.WriteFile(file, []byte(Unit("/bin/true")), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := command(t, "systemd-analyze", "verify", "--man=no", file); strings.Contains(out, "quorate.service") {
		t.Errorf("%s", out)
	}
}
