// Package activealerts reads the alerts of the pager for the verdict of `quorate status` and of the status page.
//
// Prometheus has the problems with their start, as the dashboard shows them, and Alertmanager has the silences. Both listen only on
// the loopback address of their node. `quorate status` reaches them through SSH, and the exporter of a node without a pager asks the
// exporters of the other nodes (Finder). The package starts no goroutine that outlives a call.
package activealerts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/boot/bootreason"
)

// maxAnswer limits the size of a list of alerts, in bytes.
const maxAnswer = 4 << 20

// A Pager is a Prometheus with the rules of Quorate, and its Alertmanager.
type Pager struct {
	Prometheus   string // URL
	Alertmanager string // URL, "" if it is unknown
	Get          Getter
}

// A Getter returns the body at a URL. A status other than 200 is an error.
type Getter func(ctx context.Context, url string) ([]byte, error)

// HTTP returns a Getter that uses a client.
func HTTP(client *http.Client) Getter {
	return func(ctx context.Context, address string) ([]byte, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
		if err != nil {
			return nil, err
		}
		answer, err := client.Do(request)
		if err != nil {
			return nil, withoutURL(err)
		}
		defer func() { _ = answer.Body.Close() }()
		if answer.StatusCode != http.StatusOK {
			return nil, fmt.Errorf("status %s", answer.Status)
		}
		return io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	}
}

// withoutURL removes the URL from an error of a client. It can be long, and contain a password.
func withoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	}
	return err
}

func (p Pager) getJSON(ctx context.Context, address string, out any) error {
	text, err := p.Get(ctx, address)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// Read returns what the pager reports about a cluster. The name matters only if Prometheus monitors several, and may be "".
func (p Pager) Read(ctx context.Context, clusterName string) (*cluster.Pager, error) {
	rows, err := p.query(ctx, clusterName)
	if err != nil {
		return nil, fmt.Errorf("its Prometheus does not answer: %w", err)
	}
	out := &cluster.Pager{Alerts: []cluster.Alert{}}
	var problems []*model.Sample
	firing := map[identity]bool{}
	for _, row := range rows {
		switch row.Metric["part"] {
		case "problem":
			problems = append(problems, row)
		case "firing":
			firing[identify(row.Metric)] = true
		case "guest":
			_, vmid, _ := strings.Cut(string(row.Metric["id"]), "/")
			if n, err := strconv.Atoi(vmid); err == nil {
				out.Lost = append(out.Lost, cluster.LastSeen{VMID: n, Name: string(row.Metric["name"]), Ran: true})
			}
		case "boot":
			why := bootreason.SummaryOf(string(row.Metric["reason"]), string(row.Metric["before"]), string(row.Metric["journal"]))
			out.Boots = append(out.Boots, cluster.Boot{Node: string(row.Metric["node"]), At: time.Unix(int64(row.Value), 0), Why: why})
		case "failure":
			id, node, cause := string(row.Metric["id"]), string(row.Metric["node"]), string(row.Metric["cause"])
			out.Failures = append(out.Failures, cluster.NewGuestFailure(id, node, cause, time.Unix(int64(row.Value), 0)))
		case "shutdown":
			out.Shutdown = time.Unix(int64(row.Value), 0)
		}
	}
	managed, err := p.readManaged(ctx)
	if err != nil {
		out.Broken = "Alertmanager does not answer: " + err.Error()
	}
	out.Alerts = merge(problems, firing, managed)
	return out, nil
}

// query reads all that is needed from Prometheus at one time. The label part says what a row is.
func (p Pager) query(ctx context.Context, clusterName string) (model.Vector, error) {
	expr := `label_replace(quorate:problem, "part", "problem", "", "")
		or label_replace(ALERTS{alertstate="firing", severity=~"critical|warning"}, "part", "firing", "", "")
		or label_replace(quorate:guest_off, "part", "guest", "", "")
		or label_replace(quorate_boot_timestamp_seconds, "part", "boot", "", "")
		or label_replace(quorate:guest_failure:timestamp_seconds, "part", "failure", "", "")
		or label_replace(quorate_shutdown_timestamp_seconds{state="off"}, "part", "shutdown", "", "")`
	if clusterName != "" {
		id := strconv.Quote("cluster/" + clusterName)
		expr = fmt.Sprintf(`(%s) unless on (cluster) (pve_cluster_info unless on (cluster) pve_cluster_info{id=%s})`, expr, id)
	}
	address := p.Prometheus
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	var answer struct {
		Status string
		Data   struct{ Result model.Vector }
	}
	expr = strings.Join(strings.Fields(expr), " ")
	if err := p.getJSON(ctx, strings.TrimSuffix(address, "/")+"/api/v1/query?query="+url.QueryEscape(expr), &answer); err != nil {
		return nil, err
	}
	if answer.Status != "success" {
		return nil, fmt.Errorf("the status of its answer is %q", answer.Status)
	}
	return answer.Data.Result, nil
}

// A managedAlert is an alert in Alertmanager.
type managedAlert struct {
	Labels      model.Metric
	Annotations struct{ Summary string }
	StartsAt    time.Time
	Status      struct{ SilencedBy, InhibitedBy []string }
}

func (p Pager) readManaged(ctx context.Context) ([]managedAlert, error) {
	if p.Alertmanager == "" {
		return nil, nil
	}
	var all []managedAlert
	if err := p.getJSON(ctx, p.Alertmanager+"/api/v2/alerts", &all); err != nil {
		return nil, err
	}
	return all, nil
}

// An identity has the labels that quorate:problem keeps of an alert.
type identity struct{ name, node, link, daemon, id string }

func identify(labels model.Metric) identity {
	i := identity{
		name:   string(labels["alertname"]),
		node:   string(labels["node"]),
		link:   string(labels["link"]),
		daemon: string(labels["ceph_daemon"]),
		id:     string(labels["id"]),
	}
	if vmid := labels["vmid"]; vmid != "" {
		i.id = "qemu/" + string(vmid)
	}
	return i
}

// merge returns the alerts of Alertmanager with their start from Prometheus, and the problems that Alertmanager does not have.
func merge(problems []*model.Sample, firing map[identity]bool, managed []managedAlert) []cluster.Alert {
	starts := map[identity]time.Time{}
	for _, row := range problems {
		starts[identify(row.Metric)] = time.Unix(int64(row.Value), 0)
	}
	all := []cluster.Alert{}
	sent := map[identity]bool{}
	for _, m := range managed {
		id := identify(m.Labels)
		a := newAlert(m.Labels)
		a.Since = cmp.Or(starts[id], m.StartsAt)
		a.Firing = true
		a.Silenced = len(m.Status.SilencedBy) > 0
		a.Inhibited = len(m.Status.InhibitedBy) > 0
		if summary := strings.TrimSuffix(m.Annotations.Summary, " ("+string(m.Labels["cluster"])+")"); summary != "" {
			a.Summary = summary
		}
		if a.Code == cluster.CephNetworkDown {
			_, a.Reason, _ = strings.Cut(a.Summary, " is down: ")
		}
		sent[id] = true
		all = append(all, a)
	}
	for _, row := range problems {
		if id := identify(row.Metric); !sent[id] {
			a := newAlert(row.Metric)
			a.Since = starts[id]
			a.Firing = firing[id]
			all = append(all, a)
		}
	}
	all = slices.DeleteFunc(all, isNoProblem)
	slices.SortFunc(all, func(a, b cluster.Alert) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Code, b.Code), cmp.Compare(a.Summary, b.Summary))
	})
	return all
}

// isNoProblem reports whether an alert is only a notice, or is sent by the pager about itself.
func isNoProblem(a cluster.Alert) bool {
	return a.Severity != cluster.Critical && a.Severity != cluster.Warning || a.Code == "PagerTest" ||
		a.Code == "ClusterShutdown" ||
		a.Code == "ClusterStarted" && a.Severity == cluster.Warning
}

// newAlert returns the alert with some labels. Its summary is the first sentence of its runbook.
func newAlert(labels model.Metric) cluster.Alert {
	id := identify(labels)
	a := cluster.Alert{Code: cluster.Code(id.name), Severity: cluster.Severity(labels["severity"]), Node: id.node, Daemon: id.daemon}
	a.Network = string(labels["network"])
	a.Detail = string(cmp.Or(labels["storage"], labels["pool"]))
	if a.Code == cluster.CephHealthWarning || a.Code == cluster.CephHealthError {
		a.Detail = string(labels["name"])
	}
	a.Summary = cmp.Or(strings.TrimSuffix(runbooks.PlainText(runbooks.Meaning(id.name)), "."), id.name)
	switch kind, vmid, _ := strings.Cut(id.id, "/"); {
	case kind == "qemu":
		a.Guest = cluster.Guest{ID: "vm:" + vmid, Name: string(labels["name"])}
	case kind == "lxc":
		a.Guest = cluster.Guest{ID: "ct:" + vmid, Name: string(labels["name"])}
	case labels["what"] != "" && labels["what"] != "cluster":
		a.Summary = string(labels["what"]) + ": " + a.Summary
	}
	return a
}
