package acceptance

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The files of a user's own Prometheus and Alertmanager, with comments and an indentation that a YAML writer would not keep.
const (
	ownPrometheusConfig = `# Ask Kim before you change this.
global:
    scrape_interval:     5s
    evaluation_interval: 5s
    external_labels: {site: "basement"}

alerting:
    alertmanagers:
    -   static_configs:
        -   targets: ['localhost:9093']

rule_files:
-   own-rules.yml   # ours

scrape_configs:
-   job_name: 'shop'
    static_configs:
    -   targets: ['` + otherAddress + `:9100']
`
	pveExporterJob = `
-   job_name: pve
    metrics_path: /pve
    static_configs:
    -   targets: ['` + otherAddress + `:9100']`  // no end of line

	ownRules = `groups:
- name: own
  rules:
  - {record: 'own:orders', expr: sum(shop_orders)}
  - {alert: ShopClosed, expr: shop_open == 0, labels: {severity: critical, team: shop}}
  - {alert: NodeDown, expr: shop_open == 0, labels: {severity: critical}}
`
	pveExporterRule = `  - {record: 'own:guests', expr: count(pve_up)}
`
	ownRoutes = `route:
    receiver: rest   # all that no team has
    group_by: [alertname]
    group_wait: 1s
    routes:
    -   match: {team: shop}
        receiver: shop

receivers:
-   name: rest
    webhook_configs: [{url: 'http://` + otherAddress + `:9100/rest'}]
-   name: shop
    webhook_configs: [{url: 'http://` + otherAddress + `:9100/shop'}]
`
)

// An ownStack is the user's services beside a connectSite: a shop, prometheus-pve-exporter, and two receivers.
type ownStack struct {
	receivers chat // each message is "RECEIVER ALERT"
	closed    chan struct{}
}

// showWebhook returns the receiver and the name of the alert in a message of Alertmanager.
func showWebhook(_ *http.Request, body []byte) (string, error) {
	var message struct {
		Receiver    string
		GroupLabels map[string]string
	}
	err := json.Unmarshal(body, &message)
	return message.Receiver + " " + message.GroupLabels["alertname"] + "\n", err
}

// installOwnStack installs Debian's packages with the user's files.
func (s *connectSite) installOwnStack(t *testing.T, config, rules string) *ownStack {
	t.Helper()
	own := &ownStack{receivers: chat{name: "the user's receivers"}, closed: make(chan struct{})}
	mux := http.NewServeMux()
	mux.Handle("POST /", own.receivers.handler(t, "", showWebhook))
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		select {
		case <-own.closed:
			fmt.Fprintln(w, "shop_orders 7\nshop_open 0")
		default:
			fmt.Fprintln(w, "shop_orders 7\nshop_open 1")
		}
	})
	mux.HandleFunc("GET /pve", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, `pve_up{id="qemu/100"} 1`+"\n"+`pve_up{id="qemu/101"} 1`)
	})
	serveUntilTheEnd(t, s.listen(t, otherAddress+":9100"), mux)

	// Alertmanager's gossip would need a private address and a default route.
	s.sh(t, `echo 'ARGS="--cluster.listen-address="' >/etc/default/prometheus-alertmanager
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-confold prometheus prometheus-alertmanager`)
	s.do(t,
		nodes.WriteFile("/etc/prometheus/prometheus.yml", "0644", []byte(config)),
		nodes.WriteFile("/etc/prometheus/own-rules.yml", "0644", []byte(rules)),
		nodes.WriteFile("/etc/prometheus/alertmanager.yml", "0644", []byte(ownRoutes)))
	s.sh(t, `echo 'ARGS="--storage.tsdb.retention.time=90d"' >>/etc/default/prometheus
systemctl restart prometheus prometheus-alertmanager`)

	polling.Until(t, "the user's Prometheus and Alertmanager", func() bool {
		ports, _ := s.openPorts(t.Context())
		response, err := clientBeside(s.leader, nil).Get("http://127.0.0.1:9090/-/ready")
		if err != nil {
			return false
		}
		_ = response.Body.Close()
		return response.StatusCode == http.StatusOK && slices.Contains(ports, "tcp 9093")
	})
	return own
}

// hasResult reports whether a query finds a series in the Prometheus of the machine.
func (s *connectSite) hasResult(t *testing.T, query string) bool {
	t.Helper()
	return strings.Contains(s.getLocally(t, "9090/api/v1/query?query="+url.QueryEscape(query)), `"metric"`)
}

// ownFiles returns the names, owners, modes and contents of the files of Prometheus and Alertmanager, and the state of their services.
func (s *connectSite) ownFiles(t *testing.T) string {
	t.Helper()
	return s.sh(t, `find /etc/prometheus /etc/default /etc/systemd/system -printf '%p %u:%g %m\n' | sort
find /etc/prometheus /etc/default -type f | sort | xargs sha256sum
systemctl show --property=Id,ActiveState,UnitFileState prometheus prometheus-alertmanager`)
}

func TestLabConnectBesideAnOwnPrometheus(t *testing.T) {
	testkit.ReleaseOnly(t)
	const ordersChanged = `min_over_time(own:orders[1h]) != 7 or max_over_time(own:orders[1h]) != 7 or absent(own:orders)`
	for _, tt := range []struct {
		name, release string
		config, rules string
		title         string
		changed       string // a query that finds a changed result of the user's rules
	}{
		{"alone", debian12, ownPrometheusConfig, ownRules, nodeDownTitle, ordersChanged},
		{"with prometheus-pve-exporter", debian13, ownPrometheusConfig + pveExporterJob, ownRules + pveExporterRule, bundleNodeDownTitle,
			ordersChanged + ` or max_over_time(own:guests[1h]) != 2 or absent(own:guests)`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newConnectSite(t, tt.release)
			own := s.installOwnStack(t, tt.config, tt.rules)
			polling.Until(t, "the results of the user's rules", func() bool { return !s.hasResult(t, tt.changed) })
			s.sh(t, "mkdir -p /etc/systemd/system/multi-user.target.wants")
			before := s.ownFiles(t)
			s.watchPorts(t)

			output := s.followREADME(t).text
			s.wantNoSecretsInTheOpen(t, output)
			s.mustType(t, "quorate check --prometheus http://localhost:9090")
			s.wantNoChange(t, readmeCommands(t)[1])
			s.afterConnect(t, output).loseANode(t, tt.title)

			// One of the user's alerts has the name and the severity of the one that fires for pve3.
			close(own.closed)
			own.receivers.await(t, "shop ShopClosed")
			own.receivers.await(t, "rest NodeDown")
			if s.hasResult(t, tt.changed) {
				t.Errorf("a rule of the user has another result: %s", tt.changed)
			}

			s.mustType(t, "quorate connect --remove")
			if diff := cmp.Diff(before, s.ownFiles(t)); diff != "" {
				t.Errorf("after --remove:\n%s", diff)
			}
			if tokens := s.tokens(t); len(tokens) > 0 {
				t.Errorf("the cluster still has the tokens %q", tokens)
			}
			if loaded := s.getLocally(t, "9090/api/v1/status/config") + s.getLocally(t, "9093/api/v2/status"); strings.Contains(loaded, "quorate") {
				t.Errorf("the services still have Quorate's entries:\n%s", loaded)
			}
			if active := s.getLocally(t, "9093/api/v2/alerts?silenced=false&filter=cluster%3Dhome"); strings.TrimSpace(active) != "[]" {
				t.Errorf("the user's routes now get Quorate's last alerts: %s", active)
			}

			if got := slices.Compact(slices.Sorted(slices.Values(own.receivers.messages()))); !slices.Equal(got, []string{"rest NodeDown\n", "shop ShopClosed\n"}) {
				t.Errorf("the user's receivers got %q", got)
			}
			for _, message := range s.ntfy.messages() {
				if !strings.Contains(message, "Status page: https://") || strings.Contains(message, "Shop") {
					t.Errorf("ntfy got an alert of the user, or one without the link:\n%s", message)
				}
			}
		})
	}
}
