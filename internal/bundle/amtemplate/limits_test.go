package amtemplate_test

import (
	"context"
	"fmt"
	"html"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/template"
	"github.com/prometheus/prometheus/util/annotations"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/test/testkit"
)

// startWithDefaults starts an Alertmanager whose receiver has no texts, after `quorate bundle alertmanager`.
func startWithDefaults(t *testing.T) *alertmanager {
	t.Helper()
	const own = `route: {receiver: all, group_wait: 0s, group_interval: 100ms}
receivers:
  - name: all
    discord_configs: [{webhook_url: MOCK/discord}]
    telegram_configs: [{bot_token: k, chat_id: 1, api_url: MOCK/telegram}]
    slack_configs: [{api_url: MOCK/slack}]
    webex_configs: [{room_id: r, http_config: {authorization: {credentials: k}}, api_url: MOCK/webex}]
`
	a := newAlertmanager(t)
	a.start(t, string(must(ammerge.Merge([]byte(own), ammerge.Choice{}, ".")).Text))
	return a
}

// An outage has the series that the texts of alerts read if only pve1 answers, and no guest has its storage.
type outage struct{ series []storage.Series }

func newOutage(nodes, guests int) *outage {
	o := &outage{}
	for n := 1; n <= nodes; n++ {
		node := fmt.Sprint("pve", n)
		up := 0.0
		if n == 1 {
			up = 1
		}
		o.add("up", up, "instance", node)
		o.add("quorate:instance_node", 1, "instance", node, "node", node)
		o.add("quorate:problem", 1, "alertname", "CephOSDDown", "what", fmt.Sprint("osd.", n, " on ", node))
		for _, network := range []string{"corosync0", "ceph-public"} {
			o.add("quorate_network_fault_info", 1, "node", node, "network", network, "text", "enp65s0f0 has no carrier")
		}
	}

	for g := range guests {
		guest := []string{"id", fmt.Sprint("qemu/", 100+g), "name", fmt.Sprintf("app-%d.prod.example.com", g), "node", fmt.Sprint("pve", 1+g%nodes)}
		outcome := "starts"
		if g >= guests*3/5 {
			outcome = "no-ha"
		}
		o.add("pve_guest_info", 1, guest...)
		o.add("quorate:guest_ran", 1, guest...)
		o.add("quorate:guest_outlook", 1, append(guest, "outcome", outcome)...)
		o.add("quorate:guest_storage_not_up", 1, append(guest, "storage", "nas")...)
		o.add("quorate_guest_affected_info", 1, append(guest, "effect", "storage")...)
		if g%nodes == 0 {
			o.add("quorate_guest_affected_info", 1, append(guest, "effect", "reset")...)
		}
	}
	return o
}

func (o *outage) add(name string, value float64, pairs ...string) {
	metric := labels.FromStrings(append([]string{"__name__", name, "cluster", "lab", "job", "proxmox"}, pairs...)...)
	o.series = append(o.series, promql.NewStorageSeries(promql.Series{Metric: metric, Floats: []promql.FPoint{{F: value}}}))
}

// A selection is the answer to a selector.
type selection struct {
	series []storage.Series
	read   int
}

func (s *selection) Next() bool {
	s.read++
	return s.read <= len(s.series)
}

func (s *selection) At() storage.Series              { return s.series[s.read-1] }
func (*selection) Err() error                        { return nil }
func (*selection) Warnings() annotations.Annotations { return nil }

func (o *outage) selectSeries(_ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	found := &selection{}
	for _, s := range o.series {
		if labels.Selector(matchers).Matches(s.Labels()) {
			found.series = append(found.series, s)
		}
	}
	return found
}

func (o *outage) query(ctx context.Context, expr string, at time.Time) (promql.Vector, error) {
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 1e6, Timeout: time.Minute})
	store := &storage.MockQueryable{MockQuerier: &storage.MockQuerier{SelectMockFunction: o.selectSeries}}
	q, err := engine.NewInstantQuery(ctx, store, nil, expr, at)
	if err != nil {
		return nil, err
	}
	return q.Exec(ctx).Vector()
}

// fire returns the alert of a rule, with the annotations that Prometheus makes.
func (o *outage) fire(t *testing.T, r alerts.Rule, subject map[string]string) alert {
	t.Helper()
	a := alert{Labels: map[string]string{"alertname": r.Alert, "cluster": "lab"}, Annotations: map[string]string{}}
	maps.Copy(a.Labels, r.Labels)
	maps.Copy(a.Labels, subject)

	data := template.AlertTemplateData(a.Labels, nil, "", promql.Sample{F: 1})
	for name, text := range r.Annotations {
		text = "{{ $labels := .Labels }}{{ $value := .Value }}" + text
		a.Annotations[name] = must(template.NewTemplateExpander(t.Context(), text, name, data, 0, o.query, &url.URL{}, nil).Expand())
	}
	return a
}

// bundleRules returns the alerts of `quorate bundle write`, by name. NodeDown is the rule for a node with guests.
func bundleRules(set bundle.RuleSet) map[string]alerts.Rule {
	files := fstest.MapFS{}
	for name, text := range must(bundle.Render(bundle.Settings{Rules: set, Clusters: []bundle.Cluster{{Name: "lab", Nodes: []string{"pve1"}}}})).Rules {
		files[name] = &fstest.MapFile{Data: text}
	}

	rules := map[string]alerts.Rule{}
	for _, g := range must(alerts.Load(files)) {
		for _, r := range g.Rules {
			isWithGuests := r.Labels["guests"] == "off" && r.Labels["quorum"] == ""
			if r.Alert != "NodeDown" || isWithGuests || set == bundle.CoreRules {
				rules[r.Alert] = r
			}
		}
	}
	return rules
}

// An incident is one group of alerts, and what its message must say.
type incident struct {
	alert         string
	subjects      []map[string]string
	effect, cause string
}

func incidents(nodes, guests int) []incident {
	var halted []map[string]string
	for g := range guests {
		halted = append(halted, map[string]string{"vmid": strconv.Itoa(100 + g), "status": "io-error"})
	}
	perNode := guests / nodes
	hang := fmt.Sprintf("Storage does not work for %d guests: vm:100", guests)

	return []incident{
		{"NodeDown", []map[string]string{{"node": "pve2"}}, fmt.Sprintf("HA restarts %d guests: vm:101", perNode*3/5), "lost contact with pve2"},
		{"NodeDown", []map[string]string{{"node": "pve2"}, {"node": "pve3"}}, hang, "Node pve3 does not answer"},
		{"ClusterQuorumLost", []map[string]string{nil}, fmt.Sprintf("That stops %d guests: vm:100", perNode), "A switch has probably failed."},
		{"CephPGsInactive", []map[string]string{nil}, hang, "inactive placement group"},
		{"CephNetworkOutage", []map[string]string{{"network": "ceph-public"}}, hang, "pve1: enp65s0f0 has no carrier"},
		{"GuestStorageLost", []map[string]string{{"storage": "nas"}}, fmt.Sprintf("vm:104 (app-4.prod.example.com) and %d more.", guests-5), "nas is not available"},
		{"VMStoppedByError", halted, fmt.Sprintf("was stopped by an error (lab) (and %d more)", guests-1), "could not write to a disk"},
	}
}

func TestAMessageFitsItsServiceAtEachSizeOfTheCluster(t *testing.T) {
	testkit.Slow(t)
	rules := bundleRules(bundle.FullRules)

	for nodes, guests := range map[int]int{3: 30, 20: 500} {
		o := newOutage(nodes, guests)
		for _, i := range incidents(nodes, guests) {
			t.Run(fmt.Sprint(nodes, " nodes, ", i.alert), func(t *testing.T) {
				var group []alert
				for _, subject := range i.subjects {
					group = append(group, o.fire(t, rules[i.alert], subject))
				}
				parts := []string{i.effect, i.cause, "First step: " + group[0].Annotations["first_step"], "/runbooks/" + i.alert}

				for _, a := range []*alertmanager{startWithDefaults(t), startAlertmanager(t)} {
					a.post(t, group...)
					a.wantShort(t, parts, "telegram.text")
					a.wantShort(t, parts, "discord.embeds.title", "discord.embeds.description")
					a.wantShort(t, parts, "slack.attachments.title", "slack.attachments.text")
				}
			})
		}
	}
}

func TestFiveCrashedGuestsOfTheCoreAreOneShortMessage(t *testing.T) {
	rule := bundleRules(bundle.CoreRules)["GuestDown"]
	parts := []string{"CRITICAL Guest vm:10", "(and 4 more)", "First step: Start it", "/runbooks/GuestDown"}
	var group []alert
	for vmid := 100; vmid < 105; vmid++ {
		group = append(group, new(outage).fire(t, rule, map[string]string{"id": fmt.Sprint("qemu/", vmid), "name": "app"}))
		parts = append(parts, fmt.Sprintf("vm:%d (app) does not run", vmid))
	}

	for _, a := range []*alertmanager{startWithDefaults(t), startAlertmanager(t)} {
		a.post(t, group...)
		a.wantShort(t, parts, "telegram.text")
		a.wantShort(t, parts, "discord.embeds.title", "discord.embeds.description")
		a.wantShort(t, parts, "slack.attachments.title", "slack.attachments.text")
		a.wantShort(t, parts, "webex.markdown")
	}
}

func TestTheTemplatesRecogniseEachAlertOfTheCore(t *testing.T) {
	for name, rule := range bundleRules(bundle.CoreRules) {
		a := new(outage).fire(t, rule, nil)
		if a.Labels["subject"] == "" || !strings.Contains(a.Annotations["description"], amtemplate.FirstStep) {
			t.Errorf("%s needs the label subject, and %q in its description", name, amtemplate.FirstStep)
		}
	}
}

// wantShort waits for a message whose fields have some parts, and checks its size.
func (a *alertmanager) wantShort(t *testing.T, parts []string, fields ...string) {
	t.Helper()
	var message string
	poll.Eventually(t, func() error {
		message = ""
		for _, name := range fields {
			message += a.text(name)
		}
		shown := html.UnescapeString(strings.ReplaceAll(message, `\`, ""))
		if i := slices.IndexFunc(parts, func(part string) bool { return !strings.Contains(shown, part) }); i >= 0 {
			return fmt.Errorf("%v lack %q:\n%s", fields, parts[i], message)
		}
		return nil
	})

	t.Logf("%v, %d bytes:\n%s", fields, len(message), message)
	if len(message) > 1400 {
		t.Errorf("%v have more than 1,400 bytes", fields)
	}

	// In characters: from sendMessage of Telegram's Bot API, Discord's "Embed Limits", and Slack's advice for the size of a message.
	limits := map[string]int{"telegram.text": 4096, "discord.embeds.title": 256, "discord.embeds.description": 4096, "slack.attachments.text": 4000}
	for _, name := range fields {
		if limit, has := limits[name]; has && len([]rune(a.text(name))) > limit {
			t.Errorf("%s has more than %d characters", name, limit)
		}
	}
}
