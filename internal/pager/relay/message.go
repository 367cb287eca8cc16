package relay

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Message is a group of alerts, in the format of Alertmanager's webhooks.
type Message struct {
	Status string  `json:"status"`
	Alerts []Alert `json:"alerts"`
	// Truncated is the number of further alerts of the group, which Alertmanager has left out.
	Truncated int `json:"truncatedAlerts,omitempty"`
}

type Alert struct {
	Status      string            `json:"status"` // firing or resolved
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`

	suppressed bool   // in the list of Alertmanager
	known      bool   // it fires, and the receiver has got its start
	end        end    // why it is resolved
	missing    string // what is not back at its end
	// firstStart is the start in an earlier message that had no end. It can be zero.
	firstStart time.Time
	earlierEnd time.Time           // see sentRecord
	since      collector.FaultTime // can be zero
}

// id distinguishes an alert from others, and from the same alert at another time. The API of Alertmanager has only milliseconds.
func (a Alert) id() string { return fmt.Sprint(a.Labels, a.StartsAt.UnixMilli()) }

func (m Message) only(name string) bool {
	return len(m.Alerts) > 0 && !slices.ContainsFunc(m.Alerts, func(a Alert) bool { return a.Labels["alertname"] != name })
}

// rings returns whether the message needs action now, also at night.
func (m Message) rings() bool {
	critical := func(a Alert) bool { return a.Status == "firing" && a.Labels["severity"] == "critical" }
	return !m.onlyEndsAreNew() && slices.ContainsFunc(m.Alerts, critical)
}

// onlyEndsAreNew returns whether the message has an end, and the receiver knows all of its alerts that fire.
func (m Message) onlyEndsAreNew() bool {
	return slices.ContainsFunc(m.Alerts, func(a Alert) bool { return a.Status != "firing" }) &&
		!slices.ContainsFunc(m.Alerts, func(a Alert) bool { return a.Status == "firing" && !a.known })
}

const maxListed = 8

// Text returns a title for a lock screen, and a body with the time, the description, the first step and the other alerts. The title
// is about what is new.
func (m Message) Text(now time.Time) (title, body string) {
	var firing, known, ended []Alert
	for _, a := range m.Alerts {
		switch {
		case a.Status != "firing":
			ended = append(ended, a)
		case a.known:
			known = append(known, a)
		default:
			firing = append(firing, a)
		}
	}
	firing = append(firing, known...)
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	list := func(head string, all []Alert, text func(Alert) string) {
		if len(all) == 0 {
			return
		}
		line("\n%s", head)
		for i, a := range all {
			if i == maxListed-1 && len(all) > maxListed {
				line("… and %d more", len(all)-i)
				break
			}
			line("- %s", plaintext.Line(text(a)))
		}
	}
	listEnds := func(solvedHead, otherHead string, all []Alert) {
		head := solvedHead
		if slices.ContainsFunc(all, func(a Alert) bool { return a.end != endSolved }) {
			head = otherHead
		}
		list(head, all, Alert.solved)
	}
	if len(firing) > 0 && !m.onlyEndsAreNew() {
		a := firing[0]
		title = a.summary()
		if a.Labels["severity"] == "critical" {
			title = "CRITICAL " + title
		}
		line("%s", a.age(now))
		if d := strings.TrimSpace(a.Annotations["description"]); d != "" {
			line("%s", d)
		}
		// Rules of an earlier version do not have the annotation.
		if do := cmp.Or(a.Annotations["first_step"], runbooks.FirstStep(a.Labels["alertname"])); do != "" {
			line("First step: %s", do)
		}
		if u := a.Annotations["runbook_url"]; u != "" {
			line("Runbook: %s", u)
		}
		if len(firing) > 1 {
			title += fmt.Sprintf(" (and %d more)", len(firing)-1)
		}
		list("Other alerts:", firing[1:], Alert.summary)
		listEnds("Solved:", "Ended:", ended)
	} else if len(ended) > 0 {
		a := ended[0]
		title = "Solved: " + a.solved()
		if a.end != endSolved {
			title = "Ended: " + a.solved()
		} else if m.Truncated > 0 {
			title = "Partly solved: " + a.solved()
		}
		line("%s", a.period(now))
		if a.missing != "" {
			line("%s", a.missing)
		}
		if len(ended) > 1 {
			title += fmt.Sprintf(" (and %d more)", len(ended)-1)
		}
		listEnds("Also solved:", "Also ended:", ended[1:])
		list("Not solved:", firing, Alert.summary)
	}
	if m.Truncated > 0 {
		line("\nThe group has %d further alerts. `quorate status` shows what is not solved.", m.Truncated)
	}
	return title, strings.TrimSpace(b.String())
}

// age says since when the fault of an alert exists, or is seen.
func (a Alert) age(now time.Time) string {
	since := fmt.Sprintf("%s (%s).", human.Clock(a.began(), now), human.RoundedDuration(now.Sub(a.began())))
	if a.since.Kind == collector.FaultStart {
		return "Since " + since
	}
	return "Seen since " + since
}

// period says when the fault of an alert has begun or was first seen, and when it has ended if that is known.
func (a Alert) period(now time.Time) string {
	withoutEnd, withEnd := "It was seen at %s.", "Seen from %s to %s (%s)."
	if a.since.Kind == collector.FaultStart {
		withoutEnd, withEnd = "It began at %s.", "From %s to %s (%s)."
	}
	from := human.Clock(a.began(), now)
	if a.EndsAt.IsZero() {
		return fmt.Sprintf(withoutEnd, from)
	}
	return fmt.Sprintf(withEnd, from, human.Clock(a.EndsAt, now), human.RoundedDuration(a.EndsAt.Sub(a.began())))
}

// summary is one line about the alert, with the name of the cluster.
func (a Alert) summary() string {
	text, cluster := cmp.Or(a.Annotations["summary"], a.Labels["alertname"]), a.Labels["cluster"]
	if cluster == "" || strings.Contains(text, cluster) {
		return text
	}
	return cluster + ": " + text
}

// solved is one line about the end of the alert. For most alerts, that is their summary.
func (a Alert) solved() string {
	text := map[string]string{
		"CephClientsBlocked":          "guests no longer wait for their disks in Ceph",
		"CephIOPaused":                "Ceph reads and writes again",
		"CephMgrStandbyLost":          "no Ceph manager is known to be missing",
		"CephMonitorsUnreachable":     "the Ceph monitors answer again",
		"CephNetworkDown":             "the network $network of node $node works again",
		"CephNetworkLossy":            "the network $network no longer loses packets",
		"CephNetworkMTUWrong":         "the MTU of node $node on the network $network is right again",
		"CephNetworkOutage":           "the network $network works again",
		"CephNetworkPartial":          "the nodes reach each other again on the network $network",
		"CephNoActiveMgr":             "a Ceph manager answers again",
		"CephPGsInactive":             "all data in Ceph is available again",
		"ClusterQuorumLost":           "the cluster has quorum again",
		"ClusterUnreachable":          "the nodes answer again",
		"ClusterSplitView":            "among the nodes that answer, only one part has quorum",
		"CorosyncConfigDiffers":       "no node that answers and has quorum uses an older corosync.conf",
		"CorosyncExpectedVotesForced": "no node that answers has lowered expected votes",
		"HAManagerDead":               "the HA manager works again",
		"HANoMaster":                  "HA has a master again",
		"NetworkPortDown":             "port $device of node $node works again, or is no longer used",
		"NetworkPortErrors":           "port $device of node $node has had no damaged packets for an hour",
		"NetworkPortFlapping":         "no new failure of port $device of node $node was seen for 90 minutes",
		"NetworkPortMissing":          "port $device of node $node exists, or is no longer configured",
		"NetworkPortSlow":             "port $device of node $node has its highest speed of the last 7 days",
		"NodeCorosyncDown":            "corosync runs again on node $node",
		"NodeDown":                    "node $node is back",
		"NodeNotBack":                 "node $node is back",
		"NodeNotMonitored":            "node $node is monitored, or was removed",
		"PagersMissing":               "the cluster has enough pagers",
		"QuorateDown":                 "the exporter on node $node answers again",
	}[a.Labels["alertname"]]
	switch a.end {
	case endUnknown:
		return "Prometheus no longer reports this, and it may not be solved: " + a.summary()
	case endNodeRemoved:
		text = "node $node was removed from the cluster"
	case endNodeUnknown:
		text = "the alert about node $node has ended, but the state of the node is unknown"
	}
	if text == "" {
		return a.summary()
	}
	text = os.Expand(text, func(label string) string { return a.Labels[label] })
	if cluster := a.Labels["cluster"]; cluster != "" {
		text += " (" + cluster + ")"
	}
	return text
}

// began is the time of the fault. An alert fires later, after the "for" of its rule.
func (a Alert) began() time.Time {
	fired := a.StartsAt
	if a.Status != "firing" {
		fired = cmp.Or(a.firstStart, fired)
	}
	return cmp.Or(a.since.At, fired.Add(-a.timing().wait))
}

// A ruleID distinguishes rules. NodeDown has two, of which one sets the label guests.
type ruleID struct{ alert, guests string }

func ruleOf(alert string, labels map[string]string) ruleID { return ruleID{alert, labels["guests"]} }

// A timing has the "for" of a rule, and the interval of its group.
type timing struct{ wait, interval time.Duration }

func (a Alert) timing() timing { return timings()[ruleOf(a.Labels["alertname"], a.Labels)] }

var timings = sync.OnceValue(func() map[ruleID]timing {
	all := map[ruleID]timing{}
	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		return all // tests load the same rules
	}
	for _, g := range groups {
		interval, _ := model.ParseDuration(g.Interval) // each group has one
		for _, r := range g.Rules {
			if d, err := model.ParseDuration(r.For); err == nil {
				all[ruleOf(r.Alert, r.Labels)] = timing{time.Duration(d), time.Duration(interval)}
			}
		}
	}
	return all
})
