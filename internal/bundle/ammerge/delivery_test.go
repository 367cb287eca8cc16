package ammerge

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
)

// criticalEntry returns the settings with which an address gets critical alerts. list is a key such as email_configs.
func criticalEntry(t *testing.T, d Delivery, global, address, list string) *yaml.Node {
	t.Helper()
	d.Addresses = notify.ParseInstalled(address)
	d.HasMailServer = true
	merged, err := Merge([]byte(global+"route: {receiver: a}\nreceivers: [{name: a}]\n"), Choice{Core: true, Delivery: &d}, ".")
	if err != nil {
		t.Fatal(err)
	}
	root, err := yamledit.Parse(merged.Text)
	if err != nil {
		t.Fatal(err)
	}
	return yamledit.Items(config{root: root}.receiver(CriticalReceiver), list)[0]
}

func TestAnUpgradeGivesCriticalAlertsTheWaitOfTheirRules(t *testing.T) {
	merge := func(text []byte, isCore bool) []byte {
		d := &Delivery{Addresses: notify.ParseInstalled("me@example.com"), HasMailServer: true}
		merged, err := Merge(text, Choice{Core: isCore, Delivery: d}, ".")
		if err != nil {
			t.Fatal(err)
		}
		if warnings := strings.Join(merged.Warnings, "\n"); strings.Contains(warnings, "group_wait") {
			t.Errorf("our own routes get a warning: %s", warnings)
		}
		return merged.Text
	}

	for isCore, want := range map[bool]time.Duration{true: 5 * time.Second, false: 15 * time.Second} {
		first := merge([]byte("route: {receiver: a}\nreceivers: [{name: a}]\n"), isCore)
		released := strings.ReplaceAll(string(first), "group_wait: "+want.String(), "group_wait: 30s")

		root, err := yamledit.Parse(merge([]byte(released), isCore))
		if err != nil {
			t.Fatal(err)
		}
		upgraded, err := amroute.Read(yamledit.Get(root, "route"))
		if err != nil {
			t.Fatal(err)
		}
		route := upgraded.Find(alert{"alertname": "GuestDown", "severity": "critical", "subject": "guests"})[0]
		if got := route.Duration("group_wait"); got != want || route.Receiver() != CriticalReceiver {
			t.Errorf("with the core: %t; %s waits %s, want %s", isCore, route.Receiver(), got, want)
		}
	}
}

func TestAMailServerIsGreetedWithAFullNameOrAnAddress(t *testing.T) {
	const relay = "smtp://mail.example.com:25/?from=a@example.com&to=b@example.com"
	for _, c := range []struct{ hostname, ip, global, address, want string }{
		{"monitor.example.com", "192.0.2.9", "", relay, "monitor.example.com"},
		{"monitor.example.com", "192.0.2.9", "", "me@example.com", "monitor.example.com"},
		{"monitor", "192.0.2.9", "", relay, "[192.0.2.9]"},
		{"monitor", "2001:db8::9", "", relay + "&clienthost=auto", "[IPv6:2001:db8::9]"},
		{"monitor", "", "", relay, "monitor"},
		{"monitor", "192.0.2.9", "", relay + "&clienthost=own.example", "own.example"},
		{"monitor", "192.0.2.9", "global: {smtp_hello: own.example}\n", "me@example.com", "own.example"},
	} {
		entry := criticalEntry(t, Delivery{Hostname: c.hostname, IP: c.ip}, c.global, c.address, "email_configs")
		if got := yamledit.Text(entry, "hello"); got != c.want {
			t.Errorf("%+v: the greeting is %q", c, got)
		}
	}
}

func TestOnlyANewAddressWithoutALoginTurnsOffTLSByItsEncryption(t *testing.T) {
	const relay = "mail.example.com:25/?from=a@example.com&to=b@example.com"
	for address, want := range map[string]string{
		relay:                      "stored true, new true",
		relay + "&encryption=None": "stored true, new false",
		relay + "&usestarttls=no":  "stored false, new false",
		relay + "&encryption=None&requirestarttls=yes": "stored true, new true",
		relay + "&encryption=None&starttls=yes":        "stored true, new true",
		"me:password@" + relay + "&encryption=None":    "stored true, new true",
	} {
		requiresTLS := func(a notify.Address) string {
			return yamledit.Text(criticalEntry(t, Delivery{}, "", a.URL, "email_configs"), "require_tls")
		}
		a := notify.Address{URL: "smtp://" + address}
		if got := "stored " + requiresTLS(a) + ", new " + requiresTLS(a.WithPlainSMTP()); got != want {
			t.Errorf("%s: got %s, want %s", address, got, want)
		}
	}
}

func TestOnlyANewAddressIsRefusedForOAuth2(t *testing.T) {
	const address = "smtp://me:secret@mail.example.com:587/?from=a@example.com&to=b@example.com&auth=OAuth2"
	if err := CheckAddresses(notify.ParseInstalled(address)); err == nil || !strings.Contains(err.Error(), "remove auth=OAuth2") {
		t.Errorf("the error is %v", err)
	}
	if err := CheckAddresses(notify.ParseInstalled(strings.TrimSuffix(address, "&auth=OAuth2"))); err != nil {
		t.Errorf("after the advice: %v", err)
	}
	if got := yamledit.Text(criticalEntry(t, Delivery{}, "", address, "email_configs"), "auth_password"); got != "secret" {
		t.Errorf("the stored address has the password %q", got)
	}
}

func TestTheOptionsOfAnAddressReachItsService(t *testing.T) {
	for address, want := range map[string]url.Values{
		"ntfy://ntfy.sh/a?cache=no&firebase=no&tags=b,c": {"cache": {"no"}, "firebase": {"no"}, "tags": {"b,c"}},
		"ntfy://ntfy.sh/a":                {"cache": {""}, "firebase": {""}},
		"ntfy://ntfy.sh/a?priority=high":  {"priority": {"high"}},
		"ntfy://ntfy.example/a":           {"priority": {"urgent"}}, // its version is unknown
		"discord://TOKEN@123?thread_id=7": {"thread_id": {"7"}, "wait": {"true"}},
	} {
		u, err := url.Parse(yamledit.Text(criticalEntry(t, Delivery{}, "", address, "discord_configs"), "webhook_url"))
		if err != nil {
			t.Fatal(err)
		}
		for name := range want {
			if got := u.Query().Get(name); got != want.Get(name) {
				t.Errorf("%s: %s is %q, want %q", address, name, got, want.Get(name))
			}
		}
	}
}

// With one of these options, ntfy expands no template. It would show the request of Alertmanager instead of a title and a text.
func TestNtfyGetsNoAttachment(t *testing.T) {
	const address = "ntfy://ntfy.sh/a?attach=https://example.com/a.png&filename=a.png&tags=b"
	got := yamledit.Text(criticalEntry(t, Delivery{}, "", address, "discord_configs"), "webhook_url")
	if query := must(url.Parse(got)).Query(); query.Has("attach") || query.Has("filename") || !query.Has("tags") {
		t.Errorf("the URL is %s", got)
	}
}
