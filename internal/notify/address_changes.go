package notify

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/textfile"
)

// NoHeartbeat in the place of the heartbeat's URL removes the installed heartbeat.
const NoHeartbeat = "none"

// Removals describes what is lost if next replaces the addresses in the installed notify file. There is one text for each recipient, such
// as "removes the address me@example.com". The texts contain no secret.
func Removals(installed string, next []Address) (texts []string) {
	receiversOf := map[string][]string{}
	for _, a := range next {
		for _, one := range a.Upgraded().Split() {
			receiversOf[one.identity()] = append(receiversOf[one.identity()], one.Receivers()...)
		}
	}

	for n, line := range textfile.Lines([]byte(installed)) {
		if line == "" {
			continue
		}
		for _, one := range parseInstalledLine(n+1, line).Upgraded().Split() {
			text := one.describeRemoval(n+1, receiversOf[one.identity()])
			if text != "" && !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
		}
	}
	return texts
}

// describeRemoval returns what the address loses if it keeps only some receivers, or "". line is its line in the installed file.
func (a Address) describeRemoval(line int, kept []string) string {
	loses := func(receiver string) bool {
		return slices.Contains(a.Receivers(), receiver) && !slices.Contains(kept, receiver)
	}
	name := a.publicName()
	if a.HasSecret() { // the name can fit several addresses
		name += fmt.Sprintf(", line %d of %s", line, pager.NotifyFile)
	}

	switch {
	case loses(pager.HeartbeatReceiver):
		return "removes the heartbeat " + name
	case len(kept) == 0:
		return "removes the address " + name
	case loses(pager.PageReceiver):
		return "stops the critical alerts to " + name
	case loses(pager.DayReceiver):
		return "stops the warnings to " + name
	}
	return ""
}

// HasSecret reports whether the URL can contain a secret. Only a valid e-mail address cannot.
func (a Address) HasSecret() bool { return a.problem != "" || !a.isMail() }

// identity returns the URL with its options in one order and encoding, because split writes them anew.
func (a Address) identity() string {
	u, err := url.Parse(a.URL)
	if err != nil || len(recipientOptions(a.Kind())) == 0 {
		return a.URL
	}
	u.RawQuery = u.Query().Encode()
	return u.String()
}

// publicName returns the parts of an address that are no secret, such as "smtp at *.example.com for me@example.com".
func (a Address) publicName() string {
	if !a.HasSecret() {
		return a.URL
	}
	u, err := url.Parse(a.URL)
	if err != nil || a.problem != "" {
		return "that is not valid"
	}

	name := a.Kind()
	// Other services have a token in the place of the host.
	if slices.Contains([]string{"http", "https", "generic", "generic+http", "generic+https", "gotify", "matrix", "ntfy", "smtp"}, name) {
		name += " at " + PublicHost(u)
	}
	for option, values := range u.Query() {
		if slices.Contains(recipientOptions(a.Kind()), strings.ToLower(option)) {
			return name + " for " + strings.Join(values, ",")
		}
	}
	return name
}

// PublicHost returns the host of a URL without its subdomains, because some services put the secret of a webhook there.
func PublicHost(u *url.URL) string {
	labels := strings.Split(u.Hostname(), ".")
	if len(labels) <= 2 || net.ParseIP(u.Hostname()) != nil {
		return u.Hostname()
	}
	return "*." + strings.Join(labels[len(labels)-2:], ".")
}
