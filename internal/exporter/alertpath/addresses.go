package alertpath

import (
	"cmp"
	"log/slog"
	"slices"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

// UseAddresses takes those of the addresses that get critical alerts, and that the exporter can send to without Alertmanager. config is
// the configuration of the Alertmanager of s.AlertmanagerUnit.
func (s *Stack) UseAddresses(all []notify.Address, config []byte, log *slog.Logger) {
	root, _ := yamledit.Parse(config) // the merge of that file reports the error
	s.Proxy = yamledit.Text(root, "global", "http_config", "proxy_url")
	isHere := s.AlertmanagerUnit != ""
	usesLocalMailServer := isHere && cmp.Or(yamledit.Text(root, "global", "smtp_smarthost"), "localhost:25") == "localhost:25"

	for _, a := range all {
		if !slices.Contains(a.Receivers(), pager.PageReceiver) {
			continue
		}
		if isHere {
			s.Receiver = ammerge.CriticalReceiver
		}
		if !a.HasSecret() && !usesLocalMailServer { // a plain e-mail address
			log.Debug("the exporter does not send to a mailbox, because only Alertmanager has the login of its mail server")
			continue
		}
		s.Addresses = append(s.Addresses, a.URL)
	}
}
