package ammerge

import (
	"errors"
	"io/fs"
	"regexp"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/examples"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

const (
	// CriticalReceiver is the receiver for the critical alerts of a Delivery.
	CriticalReceiver = receiverPrefix + "critical"
	receiverPrefix   = "quorate-"
	// HeartbeatReceiver is the receiver for the heartbeat of a Delivery.
	HeartbeatReceiver = "quorate-heartbeat"
	// HeartbeatLabel has the value HeartbeatSender in that heartbeat, because the user can have an alert of the same name.
	HeartbeatLabel  = "sender"
	HeartbeatSender = "quorate"
)

// A Delivery sends Quorate's alerts to addresses that are written as for the pagers. Its receivers and routes have the texts and the times
// of examples/alertmanager.yml. The user's routes send the alerts of a severity that has no address.
type Delivery struct {
	Addresses     []notify.Address
	Hostname      string // of the machine with Alertmanager, with its domain if that is known
	IP            string // an address of that machine in its network, or ""
	HasMailServer bool   // that machine accepts mail at localhost:25
}

// CheckAddresses returns an error for an address that Alertmanager cannot send to on any machine. It is for new addresses. A stored one
// with auth=OAuth2 works if its secret is also a password, so Merge takes it.
func CheckAddresses(all []notify.Address) error {
	for _, a := range all {
		if a.Kind() != "smtp" {
			continue
		}
		endpoints, _ := a.Endpoints() // entries reports the error
		if len(endpoints) > 0 && endpoints[0].SMTP != nil && endpoints[0].SMTP.Auth == smtp.AuthTypes.OAuth2 {
			return errors.New("smtp: Alertmanager has no OAuth2 for mail: remove auth=OAuth2, and give the address a password for apps")
		}
	}

	d := &Delivery{Addresses: all, HasMailServer: true}
	_, err := d.entries(config{}, nil, true)
	return err
}

// optionalLine matches the start of a line of the example that the user turns on by removing the #. A comment has one space after it.
var optionalLine = regexp.MustCompile(`(?m)^    #(\S|  |$)`)

// readFirstExample returns examples/alertmanager.yml with all of its services turned on.
func readFirstExample() (config, error) {
	text, err := fs.ReadFile(examples.Services(), "alertmanager.yml")
	if err != nil {
		return config{}, err
	}
	return readConfig(optionalLine.ReplaceAll(text, []byte("    $1")))
}

// entries returns the receivers and the routes for the addresses. d can be nil.
func (d *Delivery) entries(theirs config, loaded []alert, isCore bool) (e entries, err error) {
	if d == nil {
		return e, nil
	}
	example, err := readFirstExample()
	if err != nil {
		return e, err
	}

	if d.hasTeams() && !isCore {
		return e, errors.New("the full set of rules cannot send to a team: remove each line with tag: or pool:, " +
			"or write the bundle again with --rules core")
	}
	if err := d.addTeams(&e, theirs, example, loaded); err != nil {
		return e, err
	}

	for _, severity := range []string{"critical", "warning"} {
		receiver, err := d.newReceiver(d.Addresses, severity, theirs, example)
		if err != nil {
			return e, err
		}
		if len(receiver.Content) == 0 {
			continue
		}

		isCritical := severity == "critical"
		name := receiverPrefix + severity
		route := severityRoute(name, severity, loaded)
		copyTimes(route, example.route.Find(alert{"severity": severity})[0])
		if isCritical {
			yamledit.Set(route, "routes", yamledit.Sequence(testRoute(name)))
		}
		e.add(receiver, name)
		own := ownRulesRoute(name, severity)
		copyTimes(own, example.route.Find(alert{"severity": severity})[0])
		if isCritical && !isCore { // the full set also inhibits critical alerts
			setText(route, "group_wait", minGroupWait.String())
		}
		e.routes = append(e.routes, route, own)
	}

	d.addHeartbeat(&e, theirs, example)
	return e, nil
}

// testRoute sends each test alert at once, in a message of its own.
func testRoute(receiver string) *yaml.Node {
	route := newRoute(receiver, "alertname = "+pager.TestAlert)
	route.Style = yaml.FlowStyle
	yamledit.Set(route, "group_by", flowList("..."))
	setText(route, "group_wait", "0s")
	return route
}

// addHeartbeat uses the receiver for Discord, which posts JSON to any URL. Alertmanager 0.25 logs the URL of a webhook after a failed
// request, and shows it in its API. With that URL, anybody could send the heartbeat of a machine that is down.
func (d *Delivery) addHeartbeat(e *entries, theirs, example config) {
	hooks := yamledit.Sequence()
	for _, a := range d.Addresses {
		if a.IsHeartbeat() {
			hook := &yaml.Node{Kind: yaml.MappingNode}
			setText(hook, "webhook_url", a.URL)
			setBool(hook, "send_resolved", false)
			dropTheirLogin(hook, yamledit.Get(theirs.root, "global"))
			hooks.Content = append(hooks.Content, hook)
		}
	}
	if len(hooks.Content) == 0 {
		return
	}

	receiver := &yaml.Node{Kind: yaml.MappingNode}
	yamledit.Set(receiver, "discord_configs", hooks)
	e.add(receiver, HeartbeatReceiver)

	route := newRoute(HeartbeatReceiver, "alertname = "+pager.HeartbeatAlert, HeartbeatLabel+" = "+HeartbeatSender)
	copyTimes(route, example.route.Find(alert{"alertname": pager.HeartbeatAlert})[0])
	e.routes = append(e.routes, route)
}

// copyTimes gives a route the grouping and the times of another one, so that it inherits none from the user's.
func copyTimes(route *yaml.Node, from *amroute.Route) {
	for _, key := range []string{"group_by", "group_wait", "group_interval", "repeat_interval"} {
		yamledit.Set(route, key, yamledit.Clone(from.Setting(key)))
	}
}
