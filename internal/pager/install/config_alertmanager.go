package install

import (
	"fmt"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/packaging"
)

func (c Config) alertmanager() ([]byte, error) {
	var doc struct {
		Route     object   `yaml:"route"`
		Inhibit   []object `yaml:"inhibit_rules"`
		Receivers []object `yaml:"receivers"`
	}
	if err := example(packaging.Alertmanager, &doc); err != nil {
		return nil, err
	}

	hooks := map[string][]object{}
	for _, hook := range relay.Webhooks(c.Notify) {
		for _, name := range hook.Receivers {
			hooks[name] = append(hooks[name], object{
				"url":           fmt.Sprintf("http://%s/%s", pager.Local(pager.RelayPort), hook.Path),
				"send_resolved": name != pager.HeartbeatReceiver,
				"max_alerts":    relay.MaxAlerts,
			})
		}
	}

	doc.Receivers = append(doc.Receivers, object{"name": pager.HeartbeatReceiver}, object{"name": pager.EveryReceiver})
	for _, r := range doc.Receivers {
		delete(r, "webhook_configs")
		if h := hooks[r["name"].(string)]; h != nil {
			r["webhook_configs"] = h
		}
	}

	routes, _ := doc.Route["routes"].([]any)
	for _, r := range routes {
		if r, ok := r.(object); ok && r["receiver"] == pager.PageReceiver {
			r["group_interval"] = relay.RetryInterval.String()
		}
	}

	doc.Route["routes"] = append([]any{object{
		"matchers": []string{"alertname = " + pager.HeartbeatAlert}, "receiver": pager.HeartbeatReceiver,
		// A repetition is due at the first interval after it: once a minute.
		"group_wait": "0s", "group_interval": "1m", "repeat_interval": "50s",
	}, object{
		// The other receivers report that one of them does not get its messages.
		"matchers": []string{"alertname = " + pager.UndeliveredAlert}, "receiver": pager.EveryReceiver, "group_by": []string{"alertname", "to"},
		"group_wait": "15s", "group_interval": "1m", "repeat_interval": "1d",
	}, object{
		// Each node has its own test alert. In a common group, each of them would cause messages for all others.
		"matchers": []string{"alertname = " + pager.TestAlert}, "receiver": pager.PageReceiver, "group_by": []string{"alertname", "instance", "test"},
		"group_wait": "0s", "group_interval": "1m", "repeat_interval": "1d",
	}, object{
		// The pagers can see different ones of these. In a common group, each would send its own list again and again.
		"matchers": []string{"subject = pager"}, "group_by": []string{"cluster", "alertname"},
	}, object{
		// A new event can wait for the end of an outage, or for an older pager. It is tried again at this interval.
		// An event that the user has made critical takes the route for critical alerts, which has a short interval too.
		"matchers": []string{"subject = " + relay.EventSubject, "severity != critical"}, "group_interval": "1m",
	}, object{
		// The message about a shutdown must leave before the router and the pager go off.
		"matchers": []string{fmt.Sprintf(`alertname =~ "%s|%s"`, pager.ShutdownAlert, pager.StartedAlert), "severity = warning"},
		"group_by": []string{"cluster", "alertname"}, "group_wait": "0s", "group_interval": "1m",
	}}, routes...)

	doc.Inhibit = append(doc.Inhibit, object{
		"source_matchers": []string{"alertname = " + pager.OffAlert},
		"target_matchers": []string{`subject =~ ".+"`, "subject != hardware", "subject != " + relay.EventSubject},
		"equal":           []string{"cluster"},
	})
	return marshal(doc)
}
