// Package compose writes the files with which the containers of examples/compose start: the logins, the configurations of Prometheus and
// Alertmanager, and the settings of the exporter's watch. They have the same parts as those of `quorate connect`.
//
// It runs in a container of its own, before the others. Its inputs are the variables of .env and the files beside that. Its outputs are in
// one volume for each program, which is closed to the other users of the machine.
package compose

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/textfile"
)

// The paths at which compose.yaml mounts the inputs and the outputs.
const (
	prometheusInput   = normal.ComposeDir + "/prometheus.yml"
	alertsInput       = normal.ComposeDir + "/alerts.yaml"
	notifyInput       = "/run/secrets/notify"
	alertmanagerInput = "/run/secrets/alertmanager.yml"
	dataDir           = "/prometheus"

	stateDir        = "/state"
	watchFile       = stateDir + "/watch.json"
	prometheusDir   = "/generated/prometheus"
	alertmanagerDir = "/generated/alertmanager"
	grafanaDir      = "/generated/grafana"
)

// alertmanagerAddress is not localhost, because another user could listen on the same port of ::1, and would get the password.
const alertmanagerAddress = "127.0.0.1:9093"

// Settings are the variables of .env that have no secret.
type Settings struct {
	Root string // "/" in a container

	Cluster       string // "" leaves the name in prometheus.yml
	ListenAddress string
	PageHost      string   // "" selects the address by which this machine reaches the cluster
	Heartbeat     string   // "on" loads the rule for a receiver of ALERTMANAGER_CONFIG
	NodeURLs      []string // of --pve.url

	Log *slog.Logger
}

// A stack is the state of one run.
type stack struct {
	Settings
	machine, fullName string

	addresses []notify.Address
	page      page
	login     install.Login     // of Alertmanager
	files     map[string][]byte // by path
}

// WriteFiles writes the files, and keeps the passwords, the CA and the retention of an earlier run. After a mistake in an input, the
// configurations stay as they were.
func WriteFiles(ctx context.Context, settings Settings) (err error) {
	s := &stack{Settings: settings, files: map[string][]byte{}}
	if s.machine, err = os.Hostname(); err != nil {
		return err
	}
	hosts, _ := s.read("/etc/hosts") // without it, the name has no domain
	s.fullName = notify.FullName(s.machine, string(hosts))

	if err := s.readAddresses(); err != nil {
		return err
	}
	if err := s.locatePage(ctx); err != nil {
		return err
	}
	for _, add := range []func() error{s.addLogin, s.addAlertmanager, s.addPrometheus, s.addRetention, s.addGrafana} {
		if err := add(); err != nil {
			return err
		}
	}
	s.addWatch()

	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		if err := s.write(name, s.files[name]); err != nil {
			return err
		}
	}
	s.Log.Info("the files are written", "status_page", s.page.url)
	return nil
}

func (s *stack) addWatch() {
	watched := alertpath.Stack{
		Machine:          s.machine,
		FullName:         s.fullName,
		InCompose:        true,
		PrometheusUnit:   "prometheus",
		DataDir:          s.path(dataDir),
		AlertmanagerUnit: "alertmanager",
		AlertmanagerURL:  "http://" + alertmanagerAddress,
		Password:         s.login.Password,
	}
	watched.UseAddresses(s.addresses, s.files[alertmanagerConfig], s.Log)
	s.files[watchFile] = alertpath.Settings{Cluster: s.Cluster, PageURL: s.page.url, Command: normal.ComposeCommand, Stack: watched}.Text()
}

func (s *stack) path(name string) string { return filepath.Join(s.Root, name) }

// read returns nil for a file that does not exist.
func (s *stack) read(name string) ([]byte, error) {
	data, err := textfile.Read(s.path(name), textfile.MaxConfig)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// write lets all read a file, because the program that mounts its volume has another user.
func (s *stack) write(name string, data []byte) error {
	if old, _ := s.read(name); old != nil && slices.Equal(old, data) { // a full disk must not prevent a start
		return nil
	}
	if err := os.MkdirAll(s.path(path.Dir(name)), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(s.path(name), data, 0o644)
}
