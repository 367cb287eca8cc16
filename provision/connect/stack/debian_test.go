package stack_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/machinesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
	"github.com/quorate/quorate/provision/engine"
)

const (
	prometheus   = "prometheus"
	alertmanager = "prometheus-alertmanager"

	prometheusYML   = "/etc/prometheus/prometheus.yml"
	alertmanagerYML = "/etc/prometheus/alertmanager.yml"
	webConfig       = "/etc/prometheus/quorate-alertmanager-web.yml"
	coreYAML        = "/etc/prometheus/core.yaml"
)

// A debian is a Debian 12 in a folder. As the real one, it keeps a configuration file that exists, starts a service while it installs the
// package, and needs `apt-get update` first.
type debian struct {
	*machinesim.Sim
	t *testing.T

	ports      map[string]int
	hasLists   bool
	installed  map[string]bool
	startedAs  map[string][]string // the arguments of each start, by unit
	loaded     map[string]string   // the configuration that each unit has read
	hasTools   bool                // the packages bring the real promtool and amtool
	hasDaemons bool                // the units run the real programs
	daemons    map[string]*exec.Cmd
}

func newDebian(t *testing.T) *debian {
	d := &debian{
		Sim:       machinesim.New(t),
		t:         t,
		ports:     map[string]int{prometheus: testkit.Port(t), alertmanager: testkit.Port(t)},
		installed: map[string]bool{},
		startedAs: map[string][]string{},
		loaded:    map[string]string{},
		daemons:   map[string]*exec.Cmd{},
	}
	d.OnUnit = d.onUnit
	d.Other = d.run
	d.write("/etc/os-release", "ID=debian\nVERSION_ID=\"12\"\n")
	d.write("/proc/sys/kernel/hostname", "monitor\n")
	t.Cleanup(func() {
		for unit := range d.daemons {
			d.stopDaemon(unit)
		}
	})
	return d
}

// withTools makes each run check its files with promtool and amtool.
func (d *debian) withTools() *debian {
	testkit.Program(d.t, "promtool", prometheus)
	testkit.Program(d.t, "amtool", alertmanager)
	d.hasTools = true
	return d
}

func (d *debian) write(path, text string) {
	d.t.Helper()
	if err := d.Write(machine.File{Path: path, Data: []byte(text), Mode: 0o644}); err != nil {
		d.t.Fatal(err)
	}
}

func (d *debian) read(path string) string { return string(must(d.Read(path))) }

// edit changes a file in place, as an editor does.
func (d *debian) edit(path, old, replacement string) {
	d.t.Helper()
	text := d.read(path)
	if !strings.Contains(text, old) {
		d.t.Fatalf("%s has no %q:\n%s", path, old, text)
	}
	if err := os.WriteFile(d.Path(path), []byte(strings.Replace(text, old, replacement, 1)), 0); err != nil {
		d.t.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func configOf(unit string) string {
	if unit == prometheus {
		return prometheusYML
	}
	return alertmanagerYML
}

// logOf returns the file with what a unit has logged since its last start or reload.
func logOf(unit string) string { return "/var/log/" + unit }

func pidOf(unit string) string { return strconv.Itoa(100 + len(unit)) }

func (d *debian) address(unit string) string { return "127.0.0.1:" + strconv.Itoa(d.ports[unit]) }

// installTheirs installs a package as a user has done, with their configuration.
func (d *debian) installTheirs(unit, config string) {
	args := "--web.listen-address=" + d.address(unit)
	if unit == alertmanager {
		args += " --cluster.listen-address="
	}
	d.write("/etc/default/"+unit, "# Set the arguments.\nARGS=\""+args+"\"\n")
	d.write(configOf(unit), strings.ReplaceAll(config, "ALERTMANAGER", d.address(alertmanager)))
	if err := d.install(unit); err != nil {
		d.t.Fatal(err)
	}
}

func (d *debian) install(unit string) error {
	if !d.Exists("/etc/default/" + unit) {
		d.write("/etc/default/"+unit, "ARGS=\"\"\n")
	}
	if !d.Exists(configOf(unit)) {
		d.write(configOf(unit), "# Sample configuration.\n")
	}
	d.write("/usr/bin/"+unit, "")
	if d.hasTools {
		d.write("/usr/bin/promtool", "")
		d.write("/usr/bin/amtool", "")
	}
	d.installed[unit] = true
	d.SetUnit(unit, machine.UnitState{Exists: true, Enabled: true, Active: true})
	return d.onUnit("start", unit)
}

func (d *debian) run(ctx context.Context, argv ...string) (string, error) {
	line := strings.Join(argv, " ")
	last := argv[len(argv)-1]
	switch {
	case argv[0] == "/usr/bin/promtool", argv[0] == "/usr/bin/amtool":
		return machine.Exec(ctx, append([]string{filepath.Base(argv[0])}, argv[1:]...)...)
	case argv[0] == "dpkg-query" && d.installed[last]:
		return "installed 1\n", nil
	case argv[0] == "dpkg":
		return "", nil
	case line == "apt-get update":
		d.hasLists = true
		return "", nil
	case strings.Contains(line, " install ") && d.hasLists:
		if !slices.Contains(argv, "--no-install-recommends") || !strings.Contains(line, "--force-confold") {
			d.t.Errorf("`%s` can install node_exporter, or replace the arguments", line)
		}
		for _, unit := range []string{prometheus, alertmanager} {
			if slices.Contains(argv, unit) {
				if err := d.install(unit); err != nil {
					return "", err
				}
			}
		}
		return "", nil
	case strings.HasPrefix(line, "systemctl show --property=MainPID"):
		return pidOf(last) + "\n", nil
	case argv[0] == "journalctl":
		return d.read(logOf(strings.TrimPrefix(last, "--unit="))), nil
	case strings.HasPrefix(line, "systemctl kill --signal=HUP"):
		return "", d.onUnit("reload", last)
	}
	return "", errors.New("exit status 1")
}

func (d *debian) onUnit(verb, unit string) error {
	if unit != prometheus && unit != alertmanager {
		return nil
	}
	d.loaded[unit] = d.read(configOf(unit))
	if verb == "reload" {
		if daemon := d.daemons[unit]; daemon != nil {
			return errors.Join(os.Truncate(d.Path(logOf(unit)), 0), daemon.Process.Signal(syscall.SIGHUP))
		}
		return nil
	}

	d.stopDaemon(unit)
	if verb == "stop" {
		return nil
	}
	defaults := d.read("/etc/default/" + unit)
	args, _, _ := strings.Cut(defaults[strings.LastIndex(defaults, `ARGS="`)+len(`ARGS="`):], `"`)
	d.startedAs[unit] = append(d.startedAs[unit], args)
	argv := append([]string{"/usr/bin/" + unit}, strings.Fields(args)...)
	d.write("/proc/"+pidOf(unit)+"/cmdline", strings.Join(argv, "\x00")+"\x00")
	d.write("/proc/"+pidOf(unit)+"/status", fmt.Sprintf("Gid:\t%d\t%[1]d\t%[1]d\t%[1]d\n", os.Getgid()))
	if !d.hasDaemons {
		return nil
	}
	return d.startDaemon(unit, argv[1:])
}

func (d *debian) startDaemon(unit string, args []string) error {
	storage := "--storage.tsdb.path="
	isLocal := slices.Contains(args, "--web.listen-address="+d.address(unit))
	if unit == alertmanager {
		storage = "--storage.path="
		isLocal = isLocal && slices.Contains(args, "--cluster.listen-address=")
	}
	if !isLocal {
		return fmt.Errorf("%s would listen beyond this machine: %q", unit, args)
	}

	daemon := exec.Command(testkit.Program(d.t, unit, unit), append(args, "--config.file="+d.Path(configOf(unit)), storage+d.Path("/var/lib/"+unit))...)
	d.write(logOf(unit), "")
	log := must(os.OpenFile(d.Path(logOf(unit)), os.O_WRONLY|os.O_APPEND, 0))
	defer log.Close()
	daemon.Stderr = log
	if err := daemon.Start(); err != nil {
		return err
	}
	d.daemons[unit] = daemon
	return nil
}

func (d *debian) stopDaemon(unit string) {
	if daemon := d.daemons[unit]; daemon != nil {
		_ = daemon.Process.Kill()
		_ = daemon.Wait()
		delete(d.daemons, unit)
	}
}

// listen makes a port appear in the table of the kernel.
func (d *debian) listen(address string) {
	port := must(net.ResolveTCPAddr("tcp", address)).Port
	const (
		head = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
		row  = "   0: 0100007F:%04X 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 662 1 0000000000000000 100 0 0 10 0\n"
	)
	d.write("/proc/net/tcp", cmp.Or(d.read("/proc/net/tcp"), head)+fmt.Sprintf(row, port))
}

// files returns the mode and the content of all files in /etc, /usr/local and the directory with the state.
func (d *debian) files() map[string]string {
	all := map[string]string{}
	for _, dir := range []string{"/etc", "/usr/local", machine.StateDir} {
		_ = filepath.WalkDir(d.Path(dir), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				all[strings.TrimPrefix(path, d.Root)] = must(entry.Info()).Mode().String() + "\n" + string(must(os.ReadFile(path)))
			}
			return nil // a directory can be missing
		})
	}
	return all
}

func (d *debian) wantFiles(want map[string]string) {
	d.t.Helper()
	have := d.files()
	both := maps.Clone(have)
	maps.Copy(both, want)
	for path := range both {
		if have[path] != want[path] {
			d.t.Errorf("%s is\n%.3000s\nwant\n%.3000s", path, have[path], want[path])
		}
	}
}

// cluster returns the settings of a run.
func (d *debian) cluster(name string, port int, notify ...string) stack.Settings {
	return stack.Settings{
		Cluster:          name,
		Port:             port,
		PageURL:          fmt.Sprintf("https://192.0.2.7:%d/", port),
		CA:               []byte("the CA of " + name),
		Password:         "password-of-" + name,
		Notify:           notify,
		Redact:           &ui.Redactor{},
		PrometheusPort:   d.ports[prometheus],
		AlertmanagerPort: d.ports[alertmanager],
	}
}

// notifyFile returns the path of a file for --notify.
func (d *debian) notifyFile(lines ...string) string {
	d.write("/root/notify.txt", strings.Join(lines, "\n")+"\n")
	return d.Path("/root/notify.txt")
}

var errKilled = errors.New("killed")

// apply makes the changes of a run, and returns its plan and their number. It stops after limit changes, unless that is negative.
func (d *debian) apply(settings stack.Settings, limit int) (plan string, made int, err error) {
	d.t.Helper()
	s, err := stack.Open(d.t.Context(), d.Machine, settings)
	if err != nil {
		return "", 0, err
	}
	return d.applySteps(s.Steps(), limit)
}

// applyRemoval is apply for the removal of a cluster.
func (d *debian) applyRemoval(settings stack.Settings, limit int) (plan string, made int, err error) {
	d.t.Helper()
	r, err := stack.OpenRemoval(d.t.Context(), d.Machine, settings)
	if err != nil {
		return "", 0, err
	}
	return d.applySteps(r.Steps(), limit)
}

func (d *debian) applySteps(steps []engine.Step, limit int) (plan string, made int, err error) {
	d.t.Helper()
	ctx := d.t.Context()
	var text bytes.Buffer
	shown := must(engine.MakePlan(ctx, steps, engine.Options{Cluster: "pve"}))
	if err := errors.Join(shown.WriteText(&text, false), shown.Blocked()); err != nil {
		return "", 0, err
	}

	for i, step := range steps {
		if len(engine.Of(shown.Steps[i].Changes, engine.Create, engine.Update)) == 0 {
			continue // as in the engine
		}
		for _, c := range engine.Of(must(step.Plan(ctx)), engine.Create, engine.Update) {
			if made == limit {
				return text.String(), made, errKilled
			}
			made++
			if strings.HasPrefix(c.Path, "unit/") && !strings.Contains(text.String(), c.Text+"\n") {
				d.t.Errorf("the run does %q, which is not in its plan:\n%s", c.Text, &text)
			}
			if err := c.Do(ctx, operation.Reporter{}); err != nil {
				return text.String(), made, err
			}
		}
		if d.hasDaemons && step.Wait != nil {
			if err := step.Wait(ctx, operation.Reporter{}); err != nil {
				return text.String(), made, err
			}
		}
		if left := engine.Of(must(step.Plan(ctx)), engine.Create, engine.Update); len(left) > 0 {
			d.t.Fatalf("step %s is not complete: %v", step.Name, left)
		}
	}
	return text.String(), made, nil
}

// connect runs to the end, and returns the plan. A further run must change nothing.
func (d *debian) connect(settings stack.Settings) string {
	d.t.Helper()
	return d.complete(d.apply, settings)
}

func (d *debian) complete(apply func(stack.Settings, int) (string, int, error), settings stack.Settings) string {
	d.t.Helper()
	plan, _, err := apply(settings, -1)
	if err != nil {
		d.t.Fatal(err)
	}
	if again, _, err := apply(settings, 0); err != nil {
		d.t.Fatalf("a second run: %v\n%s", err, again)
	}

	for unit, text := range d.loaded {
		if state := must(d.Unit(d.t.Context(), unit)); state.Active && text != d.read(configOf(unit)) {
			d.t.Errorf("%s has not read its new configuration", unit)
		}
	}
	return plan
}

func (d *debian) remove(name string, port int) string {
	d.t.Helper()
	return d.complete(d.applyRemoval, d.removal(name, port))
}

func (d *debian) removal(name string, port int) stack.Settings {
	return stack.Settings{Cluster: name, Port: port, PrometheusPort: d.ports[prometheus], AlertmanagerPort: d.ports[alertmanager]}
}

// wantRefusal checks that a run ends with an error before any change.
func (d *debian) wantRefusal(settings stack.Settings, want string) {
	d.t.Helper()
	before := d.files()
	if _, err := stack.Open(d.t.Context(), d.Machine, settings); err == nil || !strings.Contains(err.Error(), want) {
		d.t.Errorf("the error is %v, want one with %q", err, want)
	}
	d.wantFiles(before)
}

// wantReceivers asks amtool where an alert goes.
func (d *debian) wantReceivers(want string, labels ...string) {
	d.t.Helper()
	argv := append([]string{"amtool", "config", "routes", "test", "--config.file=" + d.Path(alertmanagerYML)}, labels...)
	if have, err := machine.Exec(d.t.Context(), argv...); strings.TrimSpace(have) != want || err != nil {
		d.t.Errorf("%v goes to %q (%v), want %s", labels, have, err, want)
	}
}

// wantValid checks the configuration of Prometheus with the files that it names.
func (d *debian) wantValid() {
	d.t.Helper()
	if out, err := machine.Exec(d.t.Context(), "promtool", "check", "config", d.Path(prometheusYML)); err != nil {
		d.t.Errorf("%s\n%v\n%s", out, err, d.read(prometheusYML))
	}
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in\n%.6000s", part, text)
		}
	}
}

func wantNoText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("%q is in\n%.6000s", part, text)
		}
	}
}
