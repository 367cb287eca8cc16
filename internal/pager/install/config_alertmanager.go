package install

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/packaging"
)

// alertmanager returns alertmanager.yml: the example configuration, with the relay as its receivers and with the pager's own routes.
func (c Config) alertmanager() ([]byte, error) {
	var doc struct {
		Route     object   `yaml:"route"`
		Inhibit   []object `yaml:"inhibit_rules"`
		Receivers []object `yaml:"receivers"`
	}
	if err := readExample(packaging.Alertmanager, &doc); err != nil {
		return nil, err
	}

	doc.Receivers = append(doc.Receivers, object{"name": pager.HeartbeatReceiver}, object{"name": pager.EveryReceiver})
	hooks := c.relayWebhooks()
	for _, receiver := range doc.Receivers {
		delete(receiver, "webhook_configs")
		if own := hooks[receiver["name"].(string)]; own != nil {
			receiver["webhook_configs"] = own
		}
	}

	doc.Route["repeat_interval"] = relay.RepeatInterval.String()

	// Alertmanager retries a failed message at the next group_interval, so set that to the relay's retry interval for critical alerts.
	routes, _ := doc.Route["routes"].([]any)
	for _, r := range routes {
		if route, ok := r.(object); ok && route["receiver"] == pager.PageReceiver {
			route["group_interval"] = c.retryInterval().String()
			route["repeat_interval"] = relay.RepeatInterval.String()
		}
	}
	doc.Route["routes"] = append(pagerRoutes(), routes...)

	// While the cluster is switched off by `quorate shutdown`, Quorate's alerts are suppressed.
	inhibited := []string{`subject =~ ".+"`}
	for _, subject := range relay.SubjectsSentWhileOff() {
		inhibited = append(inhibited, "subject != "+subject)
	}
	doc.Inhibit = append(doc.Inhibit, object{
		"source_matchers": []string{"alertname = " + pager.OffAlert},
		"target_matchers": inhibited,
		"equal":           []string{"cluster"},
	})
	return marshal(doc)
}

// retryInterval returns the time between two attempts of one pager to send a critical message. Several pagers take turns, so there is
// an attempt each minute with any number of pagers.
func (c Config) retryInterval() time.Duration {
	if len(c.Pagers) == 1 {
		return time.Minute
	}
	return relay.RetryInterval
}

// relayWebhooks returns the webhook_configs that point to the relay, by the name of their receiver.
func (c Config) relayWebhooks() map[string][]object {
	hooks := map[string][]object{}
	for _, hook := range relay.Webhooks(c.Notify) {
		for _, name := range hook.Receivers {
			config := object{
				"url":           fmt.Sprintf("http://%s/%s", pager.Local(pager.RelayPort), hook.Path),
				"send_resolved": name != pager.HeartbeatReceiver,
				"max_alerts":    relay.MaxAlerts,
			}
			if login := c.Login.authOf(pager.AlertmanagerUnit); login != nil {
				config["http_config"] = object{"basic_auth": login}
			}
			hooks[name] = append(hooks[name], config)
		}
	}
	return hooks
}

// pagerRoutes returns the routes that a pager has in front of those of the example configuration.
func pagerRoutes() []any {
	// The heartbeat is sent once a minute. Alertmanager repeats a message at the first group_interval after repeat_interval has passed, so
	// repeat_interval is a little shorter than that.
	heartbeat := object{
		"matchers":        []string{"alertname = " + pager.HeartbeatAlert},
		"receiver":        pager.HeartbeatReceiver,
		"group_wait":      "0s",
		"group_interval":  "1m",
		"repeat_interval": "50s",
	}

	// If messages to one address fail, the alert about that goes to all addresses, so that it arrives at those that work.
	undelivered := object{
		"matchers":       []string{"alertname = " + pager.UndeliveredAlert},
		"receiver":       pager.EveryReceiver,
		"group_by":       []string{"alertname", "to"},
		"group_wait":     "15s",
		"group_interval": "1m",
	}

	// Each node has its own test alert, and each gets its own group. If they shared a group, a new test would send the others again.
	test := object{
		"matchers":        []string{"alertname = " + pager.TestAlert},
		"receiver":        pager.PageReceiver,
		"group_by":        []string{"alertname", "instance", "test"},
		"group_wait":      "0s",
		"group_interval":  "1m",
		"repeat_interval": "1d",
	}

	// Two pagers can have different alerts about the pagers, so each alert name gets its own group. If these alerts shared a group, its
	// content would differ between the pagers, and each pager would send its own list again and again.
	aboutPagers := object{
		"matchers": []string{"subject = pager"},
		"group_by": []string{"cluster", "alertname"},
	}

	// The relay can hold back the message about an event, such as a boot. It does so during an outage, and while it leaves warnings to an
	// older pager. A short group_interval makes Alertmanager retry soon. If the user has made an event critical, it takes the route for
	// critical alerts, which has a short interval too.
	events := object{
		"matchers":       []string{"subject = " + relay.EventSubject, "severity != critical"},
		"group_interval": "1m",
	}

	// The message about `quorate shutdown` must be sent before the router and the pager go off, so it has no group_wait.
	shutdown := object{
		"matchers":       []string{fmt.Sprintf(`alertname =~ "%s|%s"`, pager.ShutdownAlert, pager.StartedAlert), "severity = warning"},
		"group_by":       []string{"cluster", "alertname", pager.NoticeTimeLabel},
		"group_wait":     "0s",
		"group_interval": "1m",
	}
	return []any{heartbeat, undelivered, test, aboutPagers, events, shutdown}
}
