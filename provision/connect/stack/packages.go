package stack

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

const (
	// installedMarker in the file with its arguments makes a service ours. It lasts as long as the package's configuration does.
	installedMarker = "# Installed by `quorate connect`."

	// graceFlag lets an alert that fired before a restart of Prometheus go on. Without it, the alert ends, and begins again.
	graceFlag = "--rules.alert.for-grace-period=0s"

	oldestDebian = 12 // has Prometheus 2.42, which the core needs
)

// firstArgs returns the arguments of a program that we install. Beside a Prometheus of the user, Alertmanager has no login, because that
// Prometheus would not send it.
func (s *Stack) firstArgs(p program) ([]string, error) {
	listen := "--web.listen-address=127.0.0.1:" + strconv.Itoa(p.port)
	if p.title == s.prometheus.title {
		return []string{listen, graceFlag}, nil
	}

	args := []string{listen, "--cluster.listen-address="} // turns off the port for other Alertmanagers
	logsIn, err := s.prometheusLogsIn()
	if logsIn {
		args = append(args, "--web.config.file="+s.m.Path(webConfigFile))
	}
	return args, err
}

// argsLine matches an assignment of ARGS in a file of /etc/default. The last one counts.
var argsLine = regexp.MustCompile(`(?m)^ARGS="([^"\n]*)"`)

func argsIn(text []byte) (args []string) {
	for _, match := range argsLine.FindAllSubmatch(text, -1) {
		args = strings.Fields(string(match[1]))
	}
	return args
}

var (
	isDebian      = regexp.MustCompile(`(?m)^ID="?debian"?$`)
	debianVersion = regexp.MustCompile(`(?m)^VERSION_ID="?(\d+)`) // missing in testing and unstable
)

func (s *Stack) checkIsDebian(p program) error {
	release, err := s.m.Read("/etc/os-release")
	if err != nil {
		return err
	}
	version := oldestDebian
	if match := debianVersion.FindSubmatch(release); match != nil {
		version, _ = strconv.Atoi(string(match[1])) // 0 if it is too long
	}
	if isDebian.Match(release) && version >= oldestDebian {
		return nil
	}
	return fmt.Errorf("%s does not run on this machine, and this command installs it only on Debian %d or newer: "+
		"start Prometheus 2.42 and Alertmanager 0.25, or newer ones, and run it again", p.title, oldestDebian)
}

// firstConfig returns the configuration with which one of our services starts.
func (s *Stack) firstConfig(svc service) []byte {
	const head = "# You can add your own settings. `quorate connect` changes only the blocks that it has marked.\n"
	if svc.unit == s.alertmanager.unit {
		return []byte(head + `route:
  # This receiver gets the alerts that are not from Quorate. It has no address yet, so they are not sent.
  receiver: default
receivers:
  - name: default
`)
	}

	text := head + "global:\n  scrape_interval: 15s\n  evaluation_interval: 15s\n"
	if s.alertmanager.address != "" {
		text += fmt.Sprintf("alerting:\n  alertmanagers:\n    - static_configs: [{targets: [%q]}]\n", s.alertmanager.address)
	}
	if s.alertmanager.hasOurLogin() {
		text += "      " + s.loginSetting() + "\n"
	}
	return []byte(text)
}

// planPrograms stores the setup, and installs the services that are ours.
//
// Debian starts a service while it installs the package, by default on all addresses. So the arguments are written first, and dpkg keeps
// them. That also holds if this run is killed, and someone else completes the installation.
func (s *Stack) planPrograms(ctx context.Context) ([]engine.Change, error) {
	changes, err := s.planSetup(ctx)
	if err != nil {
		return nil, err
	}
	hash, password, err := s.planLogin()
	if err != nil {
		return nil, err
	}
	restarts, err := s.planRestarts(s.restartFiles())
	if err != nil {
		return nil, err
	}
	changes = slices.Concat(changes, hash, restarts)

	var missing []string
	for _, svc := range []service{s.prometheus, s.alertmanager} {
		if svc.owner != ours {
			continue
		}
		files, err := s.planFirstFiles(svc)
		if err != nil {
			return nil, err
		}
		changes = append(changes, files...)
		if !s.hasPackage(ctx, svc.debianName()) {
			missing = append(missing, svc.debianName())
		}
	}
	if slices.Contains(missing, s.alertmanager.debianName()) && s.alertmanager.flag("web.config.file") == "" {
		changes = append(changes, machine.Note(s.alertmanager.unit, "each user of this machine can silence alerts: Alertmanager gets no login, because "+
			s.prometheus.config+" has none for it. For a login, answer no, "+s.loginAdvice()+", and run this command again"))
	}
	changes = append(changes, s.openAlertmanagerAdvice()...)
	if missing != nil {
		text := "install Debian's " + strings.Join(missing, " and ")
		install := machine.Change("packages", text, func(ctx context.Context) error { return s.install(ctx, missing) })
		install.Action = engine.Create
		changes = append(changes, install)
	}
	return append(changes, password...), nil
}

// restartSettings make systemd restart a service after each crash. Debian 13's unit of Prometheus does not after a panic, as on a full disk.
const restartSettings = `# Written by ` + "`quorate connect`" + `, so that the service starts again after a crash.
[Unit]
StartLimitIntervalSec=0

[Service]
Restart=always
RestartSec=5
`

// systemdMark is set until systemd has read the restartSettings.
const systemdMark = "systemd"

// restartFiles returns a drop-in for each service of ours.
func (s *Stack) restartFiles() (files []machine.File) {
	for _, svc := range []service{s.prometheus, s.alertmanager} {
		if svc.owner == ours {
			files = append(files, machine.File{Path: dropInOf(svc.unit), Data: []byte(restartSettings), Mode: 0o644, Marks: []string{systemdMark}})
		}
	}
	return files
}

func dropInOf(unit string) string {
	return "/etc/systemd/system/" + unit + ".service.d/quorate-connect.conf"
}

// planRestarts returns the changes after which systemd has only these drop-ins of restartFiles. They need no restart of a service.
func (s *Stack) planRestarts(files []machine.File) ([]engine.Change, error) {
	writes, undo, err := s.planFiles(programsStep, files, systemdMark)
	changes := append(writes, undo...)
	if hasWrites(changes) || s.m.IsMarked(systemdMark) {
		changes = append(changes, s.m.UnitChange("init.scope", "reload systemd", []string{machine.DaemonReload}, systemdMark))
	}
	return changes, err
}

func (s *Stack) planFirstFiles(svc service) ([]engine.Change, error) {
	var files []machine.File
	args, err := s.m.Read(svc.argsFile())
	if err != nil {
		return nil, err
	}
	if !strings.Contains(string(args), installedMarker) {
		if len(args) > 0 { // left by a package that was removed
			args = append(args, '\n')
		}
		first := strings.Join(svc.args, " ")
		text := fmt.Sprintf("write %s, so that %s listens only on %s", svc.argsFile(), svc.title, svc.address)
		if svc.unit == s.prometheus.unit && s.retentionSize > 0 {
			first += " " + s.retentionArgs()
			text += ", and " + s.retentionText()
		}
		files = append(files, machine.File{
			Path: svc.argsFile(),
			Data: fmt.Appendf(args, "%s It listens only on this machine, because it has no TLS.\nARGS=%q\n", installedMarker, first),
			Mode: 0o644,
			Text: text,
		})
	}

	if !s.m.Exists(svc.config) {
		files = append(files, machine.File{Path: svc.config, Data: s.firstConfig(svc), Mode: 0o644})
	}
	return s.m.PlanFiles(files...)
}

func (s *Stack) hasPackage(ctx context.Context, name string) bool {
	state, _ := s.m.Run(ctx, nodes.PackageVersion(name).Argv...) // fails for a package that dpkg does not know
	return strings.HasPrefix(state, "installed ")
}

// install installs packages without the recommended ones, because node_exporter would listen on all addresses.
func (s *Stack) install(ctx context.Context, packages []string) error {
	// A service that has only just started can die of the signal for a reload.
	for _, unit := range packages {
		if err := s.m.Mark(restartMark(unit)); err != nil {
			return err
		}
	}

	// Alertmanager needs ca-certificates to reach a chat, and does not depend on it.
	options := []string{"--no-install-recommends", "--no-upgrade", "-o", "DPkg::Lock::Timeout=300", "ca-certificates"}
	install := nodes.InstallPackages(slices.Concat(options, packages)...).Argv
	_, err := s.m.Run(ctx, install...)
	if err == nil {
		return nil
	}

	// An earlier installation was interrupted, or the lists of packages are old. apt-get update fails if one repository does, but has then
	// updated the others.
	s.m.Log.Debug("repairing dpkg and updating the lists of packages", "err", err)
	for _, repair := range [][]string{{"dpkg", "--force-confold", "--configure", "-a"}, {"apt-get", "update"}} {
		if _, err := s.m.Run(ctx, repair...); err != nil {
			s.m.Log.Debug("trying the installation despite an error", "err", err)
		}
	}
	_, err = s.m.Run(ctx, install...)
	return err
}
