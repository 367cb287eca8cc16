package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pager"
)

const clusterName = "lab"

// A bundle is what `quorate pager install` writes to a node: rules, routes, inhibition rules and the options of Prometheus.
type bundle struct {
	groups      []shippedGroup
	routing     routing
	gracePeriod time.Duration
	resendDelay time.Duration
	panels      []panel // of the dashboard Cluster
	keepsLog    bool    // Alertmanager, when it restarts
	notify      []pager.Address
	jobs        [2][]scrapeJob // of a small and of a large cluster
}

type shippedGroup struct {
	interval time.Duration
	rules    []*shippedRule
	// later is true for a group that is newer than the seeds of the sample. It must not change the phases of the others.
	later bool
}

type shippedRule struct {
	alerts.Rule
	tree parser.Expr
	hold time.Duration
}

func loadBundle() (*bundle, error) {
	b := &bundle{notify: []pager.Address{{URL: "generic://" + phoneHost + "/?template=json"}}}
	self := pager.Node{Name: "pve1", Addr: netip.MustParseAddr("127.0.0.1")}
	config := pager.Config{Cluster: clusterName, Nodes: []pager.Node{self}, Pagers: []pager.Node{self}, Exporter: 9921, Notify: b.notify}
	files, err := config.Files(self)
	if err != nil {
		return nil, err
	}
	rules := fstest.MapFS{}
	for _, f := range files {
		switch {
		case strings.HasPrefix(f.Path, pager.Dir+"/rules/"):
			rules[path.Base(f.Path)] = &fstest.MapFile{Data: f.Data}
		case path.Base(f.Path) == "alertmanager.yml":
			err = yaml.Unmarshal(f.Data, &b.routing)
		case path.Base(f.Path) == "quorate-prometheus.service":
			err = b.readOptions(string(f.Data))
		case path.Base(f.Path) == "quorate-alertmanager.service":
			b.keepsLog = !regexp.MustCompile(`ExecStartPre=/bin/rm .*/nflog`).Match(f.Data)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Path, err)
		}
	}
	if len(rules) == 0 || len(b.routing.Inhibitions) == 0 || b.resendDelay == 0 {
		return nil, errors.New("the files of the pager lack the rules, alertmanager.yml or the unit of Prometheus")
	}
	for i, guests := range []int{0, 5000} {
		config.Guests = guests
		if b.jobs[i], err = loadJobs(config, self); err != nil {
			return nil, err
		}
	}
	if b.panels, err = loadPanels(); err != nil {
		return nil, err
	}
	return b, b.readRules(rules)
}

func (b *bundle) readOptions(unit string) (err error) {
	option := func(name, otherwise string) (time.Duration, error) {
		if found := regexp.MustCompile("--" + name + `=(\w+)`).FindStringSubmatch(unit); found != nil {
			return parseDuration(found[1])
		}
		return parseDuration(otherwise)
	}
	if b.gracePeriod, err = option("rules.alert.for-grace-period", "10m"); err != nil {
		return err
	}
	b.resendDelay, err = option("rules.alert.resend-delay", "1m")
	return err
}

func parseDuration(text string) (time.Duration, error) {
	d, err := model.ParseDuration(text)
	return time.Duration(d), err
}

func (b *bundle) readRules(files fstest.MapFS) error {
	groups, err := alerts.Load(files)
	if err != nil {
		return err
	}
	for _, g := range groups {
		group := shippedGroup{later: slices.Contains([]string{"boot.yaml", "network.yaml"}, path.Base(g.File))}
		if group.interval, err = parseDuration(cmp.Or(g.Interval, scrapeInterval.String())); err != nil {
			return err
		}
		for _, r := range g.Rules {
			if r.Alert == "Heartbeat" {
				continue // it goes to no person
			}
			if strings.HasPrefix(g.Name, "quorate-pager-") {
				continue // the pagers and their Prometheus are not in the model
			}
			shipped := &shippedRule{Rule: r}
			if shipped.hold, err = parseDuration(cmp.Or(r.For, "0s")); err != nil {
				return err
			}
			if shipped.tree, err = parser.NewParser(parser.Options{}).ParseExpr(r.Expr); err != nil {
				return fmt.Errorf("rule %s%s: %w", r.Alert, r.Record, err)
			}
			group.rules = append(group.rules, shipped)
		}
		b.groups = append(b.groups, group)
	}
	return nil
}
