package stack

import (
	"path"
	"strings"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/notify"
)

// debianDataDir is where Debian's Prometheus stores its data without a flag.
const debianDataDir = "/var/lib/prometheus"

// ForWatch returns what an exporter needs to watch Prometheus and Alertmanager as this run leaves them, and to send a message without them.
func (s *Stack) ForWatch() (w alertpath.Stack, err error) {
	if w.Machine, err = s.hostname(); err != nil {
		return w, err
	}
	hosts, err := s.m.Read("/etc/hosts")
	if err != nil {
		return w, err
	}
	w.FullName = notify.FullName(w.Machine, string(hosts))

	if svc := s.prometheus; svc.owner != elsewhere {
		w.PrometheusUnit = svc.unit
		if dir := svc.flag("storage.tsdb.path"); path.IsAbs(dir) {
			w.DataDir = dir
		} else if dir == "" && svc.binary == svc.debianBinary() {
			w.DataDir = debianDataDir
		}
	}

	var config []byte
	if svc := s.alertmanager; svc.owner != elsewhere {
		w.AlertmanagerUnit = svc.unit
		w.AlertmanagerURL = svc.url
		if config, err = s.m.Read(svc.config); err != nil {
			return w, err
		}
	}
	w.UseAddresses(s.addresses(), config, s.m.Log)

	if s.alertmanager.hasOurLogin() {
		login, err := s.readLogin()
		if err != nil {
			return w, err
		}
		w.Password = login.Password
		// Another user could listen on the same port of ::1, and would get the password.
		w.AlertmanagerURL = strings.Replace(w.AlertmanagerURL, "//localhost:", "//127.0.0.1:", 1)
	}
	return w, nil
}
