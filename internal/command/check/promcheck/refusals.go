package promcheck

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
)

// refusalsItem is the name of the items which say that a message can be lost although Alertmanager counts it as sent.
const refusalsItem = "refusals"

// checkRefusals returns an item for each integration that has sent a message, but whose refusal this Alertmanager would not count.
func (c routing) checkRefusals(metrics collector.MetricSet, samples []amroute.Labels) (items []check.Item) {
	attempts, failures := readCounters(metrics)
	hasSent := func(kind string, is func(entry *yaml.Node) bool) bool {
		return attempts[kind] > failures[kind] && slices.ContainsFunc(c.entriesFor(kind, samples), is)
	}
	add := func(found, repair string) {
		items = append(items, untested(refusalsItem, found, "check that the test message arrives; "+repair))
	}

	if isOlderThan(metrics, 28) && hasSent("email", func(*yaml.Node) bool { return true }) {
		add("Alertmanager before 0.28 cannot tell whether a server refuses the content of a mail, as a spam filter does",
			"Debian 13 has a newer Alertmanager")
	}
	if hasSent("email", usesLocalMailServer) {
		found := "Alertmanager cannot tell whether the next server refuses a mail, because that of its own machine only queues it"
		repair := "the log of that mail server has the refusals"
		if hasSent("email", hasBareSender) {
			found += "; the sender has no domain, which many servers refuse"
			repair = "if not, use the smtp:// address of your provider, or add the full name of the machine to /etc/hosts and run `quorate connect`"
		}
		add(found, repair)
	}
	if isOlderThan(metrics, 26) && hasSent("slack", usesSlackBot) {
		add("Alertmanager before 0.26 cannot tell whether Slack refuses the message of a bot, as in a channel that it has not joined",
			"with a webhook of Slack, each refusal is counted")
	}
	return items
}

// isOlderThan reports whether Alertmanager is older than version 0.minor, or has no version.
func isOlderThan(metrics collector.MetricSet, minor int) bool {
	var has [2]int
	for _, m := range metrics["alertmanager_build_info"].GetMetric() {
		for _, label := range m.GetLabel() {
			if label.GetName() == "version" {
				_, _ = fmt.Sscanf(strings.TrimPrefix(label.GetValue(), "v"), "%d.%d", &has[0], &has[1]) // after an error, it is 0.0
			}
		}
	}
	return has[0] == 0 && has[1] < minor
}

// entriesFor returns the settings with which an integration, such as "email", sends one of the alerts. In the status of Alertmanager,
// they include the global defaults.
func (c routing) entriesFor(kind string, alerts []amroute.Labels) (entries []*yaml.Node) {
	for _, r := range yamledit.Items(c.root, "receivers") {
		getsIt := func(alert amroute.Labels) bool {
			return slices.Contains(c.route.Receivers(alert), yamledit.Text(r, "name"))
		}
		if slices.ContainsFunc(alerts, getsIt) {
			entries = append(entries, yamledit.Items(r, kind+"_configs")...)
		}
	}
	return entries
}

func usesLocalMailServer(mail *yaml.Node) bool {
	host, _, _ := net.SplitHostPort(yamledit.Text(mail, "smarthost")) // Alertmanager accepts no server without a port
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// hasBareSender reports whether a mail to a full domain has a sender such as root@monitor.
func hasBareSender(mail *yaml.Node) bool {
	hasDomain := func(key string) bool {
		address := yamledit.Text(mail, key)
		return strings.Contains(address[strings.LastIndex(address, "@")+1:], ".")
	}
	return hasDomain("to") && !hasDomain("from")
}

// usesSlackBot reports whether an entry has a token. Its URL would say more, but Alertmanager hides it.
func usesSlackBot(slack *yaml.Node) bool {
	return yamledit.Get(slack, "http_config", "authorization") != nil
}

// alertmanagerLog returns the words for the log of Alertmanager in an advice. Before 0.35, it logs the URL of a failed request to Telegram.
func (c routing) alertmanagerLog() string {
	if slices.ContainsFunc(c.Receivers, func(r receiver) bool { return r.Others["telegram_configs"].Kind != 0 }) {
		return "the log of Alertmanager (do not publish it: it can have the token for Telegram)"
	}
	return "the log of Alertmanager"
}
