package chaos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/client_golang/api"
	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/operate"
	"github.com/quorate/quorate/packaging"
)

const (
	// labWarmUp is the part of warmUp that a lab plays.
	labWarmUp = 2*time.Minute + 30*time.Second
	// labCluster is the label cluster in the shipped configuration of Prometheus.
	labCluster = "pve"
)

// A labSequence plays a plan in real time. The world is the truth, and a lab follows its faults. The product runs in that lab, except
// for the relay.
type labSequence struct {
	*sequence
	monitor *monitor
	lab     *lab.Lab
	program string
	paging  lab.PagingOptions
	api     v1.API

	condition     lab.Condition // that the lab has
	crashes       map[*guest]int
	startsByHand  map[*guest]int
	notifications int // that the relay has got
}

func labGuests(w *world) (all []lab.Guest) {
	for _, g := range w.guests {
		one := pvesim.Guest{VMID: g.vmid, Node: g.node.id, Name: g.name, OnBoot: g.onBoot, Stopped: !g.running, Container: g.kind == "lxc"}
		all = append(all, lab.Guest{Guest: one, HA: g.ha})
	}
	return all
}

func startLabSequence(t *testing.T, b *bundle, p plan, program string) *labSequence {
	t.Helper()
	s := &labSequence{sequence: newSequence(b, p, options{}), program: program, crashes: map[*guest]int{}, startsByHand: map[*guest]int{}}
	s.lab = lab.New(t, lab.Options{
		Nodes: p.shape.nodes, QDevice: p.shape.qdevice, Ceph: p.shape.osdsPerNode > 0, NoQueue: *noQueue,
		PVE: true, PVESSH: true, Pager: true, Guests: labGuests(s.world),
	})
	s.paging = lab.PagingOptions{
		Rules: alerts.Rules(), Pace: 1, Exporters: map[int]string{}, Flags: []string{"--rules.alert.for-grace-period=" + b.small.gracePeriod.String()},
		ListenPrometheus: testkit.Address(t), ListenAlertmanager: testkit.Address(t), ListenPager: testkit.Address(t),
	}
	for _, node := range s.lab.Nodes() {
		s.paging.Exporters[node] = testkit.Address(t)
	}
	if err := s.startProduct(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.world.now = warmUp - labWarmUp
	s.start = time.Now().Add(-s.world.now)
	s.cluster = labCluster
	s.views = s
	s.monitor = s.monitors[0]
	s.monitor.installs = 1
	s.monitor.client = &http.Client{Transport: s}
	s.monitor.startRelay()
	return s
}

func (s *labSequence) startProduct(ctx context.Context) (err error) {
	if s.world.ceph != nil {
		if err := s.useCephsTimes(ctx); err != nil {
			return err
		}
		// The model has no erasure-coded pool, which stays inactive where three copies recover.
		if _, err := s.lab.CephCLI(ctx, "osd", "pool", "rm", "ecpool", "ecpool", "--yes-i-really-really-mean-it"); err != nil {
			return err
		}
	}
	if s.paging.Prometheus, err = fs.ReadFile(packaging.Examples(), packaging.Prometheus); err != nil {
		return err
	}
	if s.paging.Alertmanager, err = fs.ReadFile(packaging.Examples(), packaging.Alertmanager); err != nil {
		return err
	}
	for node, address := range s.paging.Exporters {
		if err := s.lab.StartExporter(ctx, node, s.program, address, s.lab.ExporterArgs()...); err != nil {
			return err
		}
	}
	client, err := api.NewClient(api.Config{Address: "http://" + s.paging.ListenPrometheus})
	if err != nil {
		return err
	}
	s.api = v1.NewAPI(client)
	return s.lab.StartPaging(ctx, s.paging)
}

// useCephsTimes sets the times of the monitors back to their defaults, which the model has. A lab changes them for quick tests.
func (s *labSequence) useCephsTimes(ctx context.Context) error {
	conf, err := os.ReadFile(s.lab.CephConf())
	if err != nil {
		return err
	}
	seconds := strconv.Itoa(int(osdOutAfter.Seconds()))
	conf = bytes.Replace(conf, []byte("mon_osd_down_out_interval = 3600"), []byte("mon_osd_down_out_interval = "+seconds), 1)
	if err := os.WriteFile(s.lab.CephConf(), conf, 0o644); err != nil {
		return err
	}
	if _, err := s.lab.CephCLI(ctx, "tell", "mon.*", "config", "set", "mon_osd_down_out_interval", seconds); err != nil {
		return err
	}
	_, err = s.lab.CephCLI(ctx, "config", "rm", "mon", "mon_mgr_beacon_grace")
	return err
}

func (s *labSequence) run(ctx context.Context) error {
	return s.play(ctx, func(ctx context.Context) error {
		return errors.Join(s.followWorld(ctx), s.forwardNotifications(ctx))
	})
}

// conditionOf returns what is broken in a world.
func conditionOf(w *world) lab.Condition {
	c := lab.Condition{Killed: map[int][]string{}, NoQNetd: w.qdeviceOff, NoPrometheus: w.outside.prometheusOff}
	addIf := func(is bool, nodes *[]int, n *node) {
		if is {
			*nodes = append(*nodes, n.id)
		}
	}
	for _, n := range w.nodes {
		addIf(!n.on, &c.Off, n)
		addIf(n.cutOff, &c.CutOff, n)
		addIf(n.linkOff, &c.WithoutLink1, n)
		addIf(n.maintenance, &c.InMaintenance, n)
		if n.corosyncOff {
			c.Killed[n.id] = append(c.Killed[n.id], "corosync")
		}
		if !n.exporterRuns {
			c.Killed[n.id] = append(c.Killed[n.id], "exporter")
		}
	}
	if w.ceph != nil {
		for _, d := range w.ceph.daemons() {
			if !d.runs {
				c.Killed[d.node.id] = append(c.Killed[d.node.id], d.name)
			}
		}
	}
	return c
}

func (s *labSequence) followWorld(ctx context.Context) (err error) {
	if c := conditionOf(s.world); !reflect.DeepEqual(c, s.condition) {
		s.condition = c
		err = s.lab.Impose(ctx, c)
	}
	for _, g := range s.world.guests {
		if g.crashes != s.crashes[g] {
			err = errors.Join(err, s.lab.KillGuest(ctx, g.vmid))
		}
		if g.startsByHand != s.startsByHand[g] {
			err = errors.Join(err, s.lab.StartGuest(ctx, g.vmid))
		}
		s.crashes[g] = g.crashes
		s.startsByHand[g] = g.startsByHand
	}
	return err
}

func getBody(ctx context.Context, url string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	return io.ReadAll(answer.Body)
}

// forwardNotifications gives the relay the new webhooks of Alertmanager.
func (s *labSequence) forwardNotifications(ctx context.Context) error {
	text, err := getBody(ctx, "http://"+s.paging.ListenPager+"/pages.jsonl")
	if err != nil {
		return err
	}
	seen := 0
	for line := range bytes.Lines(text) {
		if seen++; seen <= s.notifications {
			continue
		}
		s.notifications = seen
		var m relay.Message
		if err := json.Unmarshal(line, &m); err != nil {
			return err
		}
		if err := s.monitor.postToRelay("/0", m); err != nil && !errors.Is(err, errTryAgain) {
			return err
		}
	}
	return nil
}

// RoundTrip sends requests for the pager's Prometheus to that of the lab.
func (s *labSequence) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Host == phoneHost {
		return network{s.monitor}.RoundTrip(request)
	}
	request = request.Clone(request.Context())
	request.URL.Host = s.paging.ListenPrometheus
	return http.DefaultTransport.RoundTrip(request)
}

func (s *labSequence) page(ctx context.Context, n *node) (string, error) {
	body, err := getBody(ctx, "http://"+s.paging.Exporters[n.id]+"/")
	return string(body), err
}

func (s *labSequence) status(ctx context.Context, on *node) (*operate.Status, error) {
	// The exit code says whether the cluster is healthy.
	out, failed := s.lab.Run(ctx, on.id, "env", "HOME="+s.lab.RootHome(), s.program, "status", "-o", "json")
	var status operate.Status
	if err := json.Unmarshal([]byte(out), &status); err != nil {
		return nil, errors.Join(failed, err)
	}
	return &status, nil
}

func (s *labSequence) instant(ctx context.Context, _ *monitor, expr string) (all promql.Vector, err error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	value, _, _, err := s.api.Query(ctx, expr, time.Now())
	if err != nil {
		return nil, err
	}
	vector, ok := value.(model.Vector)
	if !ok {
		return nil, fmt.Errorf("%s returns a %T", expr, value)
	}
	for _, sample := range vector {
		all = append(all, promql.Sample{Metric: labelsOf(sample.Metric), F: float64(sample.Value)})
	}
	return all, nil
}

func labelsOf(m model.Metric) labels.Labels {
	b := labels.NewBuilder(labels.EmptyLabels())
	for name, value := range m {
		b.Set(string(name), string(value))
	}
	return b.Labels()
}
