package stack

import (
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/text/textfile"
)

const noHeartbeat = "none"

// CheckFlags returns an error if the values of --notify and --heartbeat are not addresses that Alertmanager can send to.
func CheckFlags(entries []string, heartbeat string) error {
	_, err := parseFlags(entries, heartbeat)
	return err
}

func parseFlags(entries []string, heartbeat string) ([]notify.Address, error) {
	if heartbeat == noHeartbeat {
		heartbeat = ""
	}
	all, err := notify.Addresses(entries, heartbeat, textfile.ReadText)
	if err != nil {
		return nil, err
	}
	return all, ammerge.CheckAddresses(all)
}

func isForMessages(a notify.Address) bool { return !a.IsHeartbeat() }

func isForAdministrator(a notify.Address) bool { return isForMessages(a) && !a.IsForTeam() }

// chooseAddresses replaces the stored addresses for messages, or the stored heartbeat, if the flags have new ones. If the flags have only
// teams, the addresses of the administrator stay.
func (s *Stack) chooseAddresses() error {
	given, err := parseFlags(s.settings.Notify, s.settings.Heartbeat)
	if err != nil {
		return err
	}

	stored := s.addresses()
	all := slices.Clone(stored)
	switch {
	case slices.ContainsFunc(given, isForAdministrator):
		all = slices.DeleteFunc(all, isForMessages)
	case slices.ContainsFunc(given, notify.Address.IsForTeam):
		all = slices.DeleteFunc(all, notify.Address.IsForTeam)
	}
	if slices.ContainsFunc(given, notify.Address.IsHeartbeat) || s.settings.Heartbeat == noHeartbeat {
		all = slices.DeleteFunc(all, notify.Address.IsHeartbeat)
	}

	var messages, heartbeats []string
	for _, a := range append(all, given...) {
		if !slices.ContainsFunc(stored, a.Same) { // a stored address may work only with STARTTLS
			a = a.WithPlainSMTP()
		}
		s.redact(a)
		line := a.Line()
		switch {
		case slices.Contains(messages, line), slices.Contains(heartbeats, line):
		case a.IsHeartbeat():
			heartbeats = append(heartbeats, line)
		default:
			messages = append(messages, line)
		}
	}
	s.want.Addresses = append(messages, heartbeats...)
	s.want.UntestedTeams = s.untestedTeams()
	return nil
}

// redact keeps the secrets of an address out of errors.
func (s *Stack) redact(a notify.Address) {
	u, err := url.Parse(a.URL)
	if s.settings.Redact == nil || err != nil || u.Scheme == "" {
		return
	}
	s.settings.Redact.Add(a.URL)

	secret, hasPassword := u.User.Password()
	if !hasPassword && a.Kind() == "discord" {
		secret = u.User.Username()
	}
	s.settings.Redact.Add(secret)
}

func (s *Stack) addresses() []notify.Address {
	return notify.ParseInstalled(strings.Join(s.want.Addresses, "\n"))
}

// lostAddresses returns the stored addresses for messages that the run replaces.
func (s *Stack) lostAddresses() (lost []notify.Address) {
	wanted := s.addresses()
	for _, a := range notify.ParseInstalled(strings.Join(s.stored.Addresses, "\n")) {
		if isForMessages(a) && !slices.ContainsFunc(wanted, a.Same) {
			lost = append(lost, a)
		}
	}
	return lost
}

// kindsOf returns the services of the addresses, each once, as people call them.
func kindsOf(all []notify.Address) (kinds []string) {
	for _, a := range all {
		kind := a.Kind()
		switch {
		case a.IsHeartbeat():
			kind = "a heartbeat"
		case a.IsForTeam():
			kind = "the team " + a.Team.String()
		case kind == "smtp":
			kind = "mail"
		}
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

func (s *Stack) hasHeartbeat() bool {
	return slices.ContainsFunc(s.addresses(), notify.Address.IsHeartbeat)
}
