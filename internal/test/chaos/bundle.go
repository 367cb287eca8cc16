package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path"
	"regexp"
	"strings"
	"testing/fstest"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/packaging"
)

const clusterName = "lab"

// firstPager is the node for which the files of the pager are made. Those of other nodes differ only in the name.
const firstPager = "pve1"

// A bundle has the files of the product that configure other programs. It is not safe for concurrent use.
type bundle struct {
	rules  []alerts.Group // from which groups is made
	groups []shippedGroup
	panels []panel // of the dashboard Cluster
	notify []notify.Address
	// The sentences of messages and views, and those of the history.
	present, past *grammar
	// The settings that `quorate pager install` writes for a small and for a large cluster, and those of the shipped examples.
	small, large, plain settings
}

// settings are those of a Prometheus and its Alertmanager.
type settings struct {
	jobs        []scrapeJob
	gracePeriod time.Duration
	resendDelay time.Duration
	routing     routing
	peerTimeout time.Duration
	keepsLog    bool // Alertmanager, when it restarts
}

type shippedGroup struct {
	file     string
	name     string
	interval time.Duration
	rules    []*shippedRule
}

type shippedRule struct {
	alerts.Rule
	tree parser.Expr
	hold time.Duration
}

func loadBundle() (b *bundle, err error) {
	b = &bundle{notify: []notify.Address{{URL: "generic://" + phoneHost + "/?template=json"}}}
	b.present = newGrammar(nodeForms(), unitForms(), guestForms(), cephForms(), otherForms(), outlookForms(), meanings())
	b.past = newGrammar(historyForms())
	small, err := b.pagerFiles(0)
	if err != nil {
		return nil, err
	}
	large, err := b.pagerFiles(5000)
	if err != nil {
		return nil, err
	}
	examples := map[string][]byte{}
	for _, name := range []string{packaging.Prometheus, packaging.Alertmanager} {
		if examples[path.Base(name)], err = fs.ReadFile(packaging.Examples(), name); err != nil {
			return nil, err
		}
	}
	if b.panels, err = loadPanels(); err != nil {
		return nil, err
	}
	return b, errors.Join(b.small.read(small), b.large.read(large), b.plain.read(examples), b.readRules(small))
}

// pagerFiles returns the files of a pager by their base names. Those of rules begin with "rules/".
func (b *bundle) pagerFiles(guests int) (map[string][]byte, error) {
	self := install.Node{Name: firstPager, Addr: netip.MustParseAddr("127.0.0.1")}
	nodes := []install.Node{self}
	pagers := []install.Node{self, {Name: "pve2", Addr: self.Addr.Next()}} // several pagers have a longer group_interval than a single one
	files, err := install.Config{Cluster: clusterName, Nodes: nodes, Pagers: pagers, Exporter: 9921, Notify: b.notify, Guests: guests}.Files(self)
	all := map[string][]byte{}
	for _, f := range files {
		if name, isRule := strings.CutPrefix(f.Path, pager.Dir+"/rules/"); isRule {
			all["rules/"+name] = f.Data
		} else {
			all[path.Base(f.Path)] = f.Data
		}
	}
	return all, err
}

// read takes flags from the units. Other flags have the defaults of the programs, as do all flags of a user's own Prometheus.
func (s *settings) read(files map[string][]byte) (err error) {
	if s.jobs, err = readJobs(files["prometheus.yml"]); err != nil {
		return err
	}
	if err := yaml.Unmarshal(files["alertmanager.yml"], &s.routing); err != nil {
		return fmt.Errorf("alertmanager.yml: %w", err)
	}
	units := string(files[pager.PrometheusUnit]) + string(files[pager.AlertmanagerUnit])
	option := func(to *time.Duration, name, text string) (err error) {
		if found := regexp.MustCompile("--" + name + `=(\w+)`).FindStringSubmatch(units); found != nil {
			text = found[1]
		}
		*to, err = parseDuration(text)
		return err
	}
	s.keepsLog = !regexp.MustCompile(`ExecStartPre=/bin/rm .*/nflog`).MatchString(units)
	return errors.Join(
		option(&s.gracePeriod, "rules.alert.for-grace-period", "10m"),
		option(&s.resendDelay, "rules.alert.resend-delay", "1m"),
		option(&s.peerTimeout, "cluster.peer-timeout", "15s"),
	)
}

func parseDuration(text string) (time.Duration, error) {
	d, err := model.ParseDuration(text)
	return time.Duration(d), err
}

func (b *bundle) readRules(files map[string][]byte) error {
	rules := fstest.MapFS{}
	for name, data := range files {
		if name, isRule := strings.CutPrefix(name, "rules/"); isRule {
			rules[name] = &fstest.MapFile{Data: data}
		}
	}
	groups, err := alerts.Load(rules)
	if err != nil {
		return err
	}
	b.rules = groups
	return b.setGroups(groups)
}

func (b *bundle) setGroups(groups []alerts.Group) (err error) {
	b.groups = nil
	for _, g := range groups {
		group := shippedGroup{file: path.Base(g.File), name: g.Name}
		if group.interval, err = parseDuration(cmp.Or(g.Interval, usualInterval.String())); err != nil {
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
