package stack

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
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

	critical := slices.DeleteFunc(s.addresses(), func(a notify.Address) bool { return !slices.Contains(a.Receivers(), pager.PageReceiver) })
	usesOtherMailServer := true
	if svc := s.alertmanager; svc.owner != elsewhere {
		w.AlertmanagerUnit = svc.unit
		w.AlertmanagerURL = svc.url
		if len(critical) > 0 {
			w.Receiver = ammerge.CriticalReceiver
		}

		text, err := s.m.Read(svc.config)
		if err != nil {
			return w, err
		}
		config, _ := yamledit.Parse(text) // the step for Alertmanager reports the error
		w.Proxy = yamledit.Text(config, "global", "http_config", "proxy_url")
		usesOtherMailServer = cmp.Or(yamledit.Text(config, "global", "smtp_smarthost"), "localhost:25") != "localhost:25"
	}

	if s.alertmanager.hasOurLogin() {
		login, err := s.readLogin()
		if err != nil {
			return w, err
		}
		w.Password = login.Password
		// Another user could listen on the same port of ::1, and would get the password.
		w.AlertmanagerURL = strings.Replace(w.AlertmanagerURL, "//localhost:", "//127.0.0.1:", 1)
	}

	for _, a := range critical {
		if !a.HasSecret() && usesOtherMailServer { // a plain e-mail address
			s.m.Log.Debug("the exporter does not send to a mailbox, because only Alertmanager has the login of its mail server")
			continue
		}
		w.Addresses = append(w.Addresses, a.URL)
	}
	return w, nil
}
