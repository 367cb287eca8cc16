package notify

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/router"
	"github.com/nicholas-fedor/shoutrrr/pkg/types"

	"github.com/quorate/quorate/internal/pager"
)

// An Address is where messages go: one line of a notify file.
type Address struct {
	For string // which messages it gets: page, day or heartbeat; "" means both page and day
	URL string // can contain a password, so it is never shown

	Team Team // limits the messages to the guests of a team

	// problem says why a line of an installed notify file cannot be used. It is "" for a valid line. If problem is set, URL is not
	// validated, and can hold any part of that line.
	problem string
}

// Problem returns why no message can be sent to the address, or "". Only ParseInstalled returns addresses with a problem.
func (a Address) Problem() string { return a.problem }

// Same reports whether two addresses have the same URL and get the same messages.
func (a Address) Same(b Address) bool { return a.For == b.For && a.URL == b.URL && a.Team == b.Team }

// Line returns the line of the address in a notify file.
func (a Address) Line() string {
	return strings.TrimSpace(strings.TrimSpace(a.For+" "+a.Team.String()) + " " + a.URL)
}

// IsHeartbeat reports whether the address gets the heartbeat, and no messages.
func (a Address) IsHeartbeat() bool { return a.For == pager.HeartbeatReceiver }

// Receivers returns the names of the Alertmanager receivers whose alerts all go to the address. That of a team has none.
func (a Address) Receivers() []string {
	if a.IsForTeam() {
		return nil
	}
	if a.For == "" {
		return []string{pager.PageReceiver, pager.DayReceiver}
	}
	return []string{a.For}
}

// Kind returns the kind of service, such as "smtp" or "ntfy". It contains no secret, so it can be shown in logs and metrics.
func (a Address) Kind() string {
	if a.problem != "" {
		return "invalid" // not the scheme: any part of an invalid line can be a secret
	}
	if a.isMail() {
		return "smtp"
	}
	if a.teamsWorkflow() != nil {
		return "teams"
	}
	kind, _, _ := strings.Cut(a.URL, ":")
	return kind
}

// isMail reports whether this is an e-mail address and not a URL. Its messages go through the mail server of the node.
func (a Address) isMail() bool { return !strings.Contains(a.URL, ":") && strings.Contains(a.URL, "@") }

// UsesLocalMailServer reports whether the messages go to the node's own mail server. That server only queues a message, so its acceptance
// does not prove a delivery.
func (a Address) UsesLocalMailServer() bool {
	if a.isMail() {
		return true
	}
	u, err := url.Parse(a.URL)
	if err != nil || u.Scheme != "smtp" {
		return false
	}
	return strings.EqualFold(u.Hostname(), "localhost") || net.ParseIP(u.Hostname()).IsLoopback()
}

// Split returns one address for each chat, room or mailbox of the address. Each then has its own webhook, so a retry for one of them does
// not repeat the message to the others.
func (a Address) Split() []Address {
	if a.problem == "" && a.isMail() {
		var out []Address
		for one := range strings.SplitSeq(a.URL, ",") {
			out = append(out, Address{For: a.For, Team: a.Team, URL: one})
		}
		return out
	}

	listOptions := recipientOptions(a.Kind())
	u, err := url.Parse(a.URL)
	if err != nil || len(listOptions) == 0 {
		return []Address{a}
	}
	query := u.Query()
	for key, values := range query {
		recipients := strings.FieldsFunc(strings.Join(values, ","), func(r rune) bool { return r == ',' })
		if !slices.Contains(listOptions, strings.ToLower(key)) || len(recipients) < 2 {
			continue
		}
		var out []Address
		for _, one := range recipients {
			query.Set(key, one)
			u.RawQuery = query.Encode()
			out = append(out, Address{For: a.For, Team: a.Team, URL: u.String()})
		}
		return out
	}
	return []Address{a}
}

// recipientOptions returns the options in the URL of a kind of service that can list several recipients.
func recipientOptions(kind string) []string {
	switch kind {
	case "telegram":
		return []string{"chats", "channels"}
	case "matrix":
		return []string{"rooms", "room"}
	case "smtp":
		return []string{"to", "toaddresses"}
	}
	return nil
}

// check returns an error if no message can be sent to the address. It opens no connection.
func (a Address) check() error {
	if a.For == pager.HeartbeatReceiver {
		if !isHTTPURL(a.URL) {
			return errors.New("the heartbeat needs a URL that begins with https:// or http://")
		}
		return nil
	}
	if a.isMail() {
		for _, one := range a.Split() {
			if !mailAddress.MatchString(one.URL) {
				return errors.New("not an e-mail address: write it without a name, quotes and brackets")
			}
		}
		return nil
	}

	if !strings.Contains(a.URL, "://") {
		return errors.New("not an address: write an e-mail address or a URL such as ntfy://ntfy.sh/TOPIC")
	}
	if u := a.teamsWorkflow(); u != nil {
		return checkWorkflow(u)
	}
	if kind := a.Kind(); kind == "https" || kind == "http" {
		return plainURLError(a.URL)
	}

	if u, err := url.Parse(a.URL); err != nil || hasUnescapedHash(u) {
		return fmt.Errorf("%s: a password or token has a character with a special meaning in URLs: write %%23 for #, %%25 for %%, %%2F for / and %%3F for ? (expected: %s)", a.Kind(), exampleAddress(a.Kind()))
	}
	var err error
	if a.Kind() == "matrix" {
		_, err = a.matrixConfig()
	} else {
		_, err = a.service()
	}
	if err != nil {
		return fmt.Errorf("%s: %s (expected: %s)", a.Kind(), a.Redact(err), exampleAddress(a.Kind()))
	}
	return nil
}

// plainURLError returns the error for an address that is a plain http:// or https:// URL. The relay cannot use such a URL, because it does
// not show which protocol the service speaks. The error says what to write instead.
func plainURLError(address string) error {
	_, rest, _ := strings.Cut(address, "://")
	host, _, _ := strings.Cut(rest, "/")
	if strings.HasSuffix(host, ".webhook.office.com") {
		return errors.New("this is an Office 365 connector, which Microsoft has retired: create a workflow in Teams, and write its link")
	}

	kindOfHost := map[string]string{"ntfy.sh": "ntfy", "hooks.slack.com": "slack", "discord.com": "discord", "api.telegram.org": "telegram"}
	if kind := kindOfHost[host]; kind != "" {
		return fmt.Errorf("write the address of %s as %s", kind, exampleAddress(kind))
	}
	return errors.New("for a webhook, write generic+https://…?template=json; for a service, write the address as in docs/guides/addresses.md, such as ntfy://ntfy.sh/TOPIC")
}

// isHTTPURL reports whether a text is an http:// or https:// URL with a host.
func isHTTPURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http"
}

// hasUnescapedHash reports whether a URL has a # that probably belongs to a password or token, and must be written as %23.
// Only the addresses of Rocket.Chat and Pushbullet use a # on purpose, before the name of a channel.
func hasUnescapedHash(u *url.URL) bool {
	hasChannels := u.Scheme == "rocketchat" || u.Scheme == "pushbullet"
	isChannel := hasChannels && !strings.Contains(u.Fragment, "@")
	return u.Fragment != "" && !isChannel
}

// exampleAddress returns an example of an address for a kind of service, as in docs/guides/addresses.md.
func exampleAddress(kind string) string {
	forms := map[string]string{
		"telegram": "telegram://123456789:TOKEN@telegram?chats=CHAT",
		"discord":  "discord://TOKEN@WEBHOOK",
		"slack":    "slack://hook:T00000000-B00000000-XXXXXXXXXXXXXXXXXXXXXXXX@webhook",
		"gotify":   "gotify://gotify.example.com/TOKEN",
		"pushover": "pushover://shoutrrr:TOKEN@USER",
		"smtp":     "smtp://USER:PASSWORD@mail.example.com:587/?from=FROM&to=TO",
		"teams":    "https://HOST/…/workflows/ID/triggers/manual/paths/invoke?api-version=…&sig=…",
		"ntfy":     "ntfy://ntfy.sh/TOPIC",
		"matrix":   "matrix://USER:PASSWORD@matrix.example.com/?rooms=!ROOM",
	}
	knownKinds := strings.Join(slices.Sorted(maps.Keys(forms)), ", ")
	return cmp.Or(forms[kind], "an address of "+knownKinds+", or of a webhook, as in docs/guides/addresses.md")
}

// service returns the shoutrrr service for the address, configured from its URL.
func (a Address) service() (types.Service, error) {
	u, err := url.Parse(a.URL)
	if err != nil {
		return nil, err
	}

	scheme, _, isCustomURL := strings.Cut(u.Scheme, "+") // such as generic+https
	s, err := (&router.ServiceRouter{}).NewService(scheme)
	if err != nil {
		return nil, errors.New("unknown service")
	}
	if c, ok := s.(types.CustomURLService); ok && isCustomURL {
		if u, err = c.GetConfigURLFromCustom(u); err != nil {
			return nil, err
		}
	}
	return s, s.Initialize(u, nil)
}

// Redact returns the text of an error without the address and its secrets.
func (a Address) Redact(err error) string {
	if a.problem != "" {
		return a.problem
	}
	text := strings.ReplaceAll(err.Error(), a.URL, "the address")
	u, perr := url.Parse(a.URL)
	if perr != nil {
		return "not a valid URL"
	}

	// Replace the longest secret first. If one secret contains a shorter one, the other order would leave the rest of it visible.
	const minSecretLength = 6
	secrets := a.possibleSecrets(u)
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) })
	for _, secret := range secrets {
		if len(secret) >= minSecretLength {
			text = strings.ReplaceAll(text, secret, "***")
			text = strings.ReplaceAll(text, url.QueryEscape(secret), "***")
		}
	}
	return text
}

// possibleSecrets returns each part of the parsed URL of an address that can be a token, a user or a password.
func (a Address) possibleSecrets(u *url.URL) []string {
	var parts []string
	if a.Kind() != "smtp" { // the options of smtp:// are e-mail addresses and settings, which are not secret
		parts = strings.FieldsFunc(u.Path+"/"+u.RawQuery, func(r rune) bool { return strings.ContainsRune("/?&=,:@", r) })
		for _, values := range u.Query() {
			parts = append(parts, values...)
		}
		// Some services have a key in the place of the host. Others have a fixed word there, as in telegram://TOKEN@telegram.
		hostIsKey := !strings.Contains(u.Host, ".") && u.Host != a.Kind() && u.Host != "webhook"
		if hostIsKey {
			parts = append(parts, u.Host)
		}
	}
	if u.User != nil {
		password, _ := u.User.Password()
		parts = append(parts, password, u.User.Username())
	}
	return parts
}
