package ruletests

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A dropStory has the minutes at which each node loses link 1. Prometheus scrapes once a minute.
type dropStory struct {
	drops   [][]int
	lasts   int  // minutes for which scrapes show the link as down
	reboots bool // each drop is a reboot of the node
	port    bool // the port of pve2 goes down with its link
	unread  bool // corosync of pve3 has no metrics
}

func (s dropStory) input(end int) (all []inputSeries) {
	add := func(value func(minute int) int, format string, args ...any) {
		values := ""
		for minute := range end + 1 {
			values += fmt.Sprint(value(minute), " ")
		}
		all = append(all, inputSeries{fmt.Sprintf(format, args...), values})
	}
	one := func(int) int { return 1 }
	for i, own := range s.drops {
		target := fmt.Sprintf(`job="proxmox",instance="pve%d"`, i+1)
		add(one, `up{%s}`, target)
		add(one, `corosync_quorate{%s}`, target)
		add(one, `quorate:instance_node{instance="pve%d",node="pve%[1]d"}`, i+1)
		add(one, `quorate:node_up{node="pve%d"}`, i+1)
		for j, other := range s.drops {
			if i == j || (s.unread && i == 2) {
				continue
			}
			both := slices.Concat(own, other)
			downs := 1
			add(one, `corosync_member_up{%s,node="pve%d"}`, target, j+1)
			add(func(minute int) int {
				if s.reboots && slices.Contains(own, minute) {
					downs = 1
				} else if slices.Contains(both, minute) {
					downs++
				}
				return downs
			}, `corosync_link_down_total{%s,link="1",peer="pve%d"}`, target, j+1)
			add(func(minute int) int {
				if slices.ContainsFunc(both, func(at int) bool { return at <= minute && minute < at+s.lasts }) {
					return 0
				}
				return 1
			}, `corosync_link_connected{%s,link="1",peer="pve%d"}`, target, j+1)
		}
	}
	if s.port {
		add(func(minute int) int { return (minute + 7) / 15 }, `quorate_port_failure_periods{job="proxmox",node="pve2",device="eno2",link="1"}`)
	}
	return all
}

func TestALinkThatDropsForHoursGetsOneLastingWarning(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	rules := alerts.Group{Name: "links"}
	for _, r := range ruleGraph(t) {
		if r.subject() == "links" {
			rules.Rules = append(rules.Rules, r.Rule)
		}
	}

	every := func(pauses ...int) (all []int) {
		for at := 5; at < 100; at += pauses[len(all)%len(pauses)] {
			all = append(all, at)
		}
		return all
	}
	starts := func(alert, node string, times float64) promtoolSample {
		return promtoolSample{fmt.Sprintf(`{alertname="CorosyncLink%s",node=%q}`, alert, node), times}
	}
	pve2 := []promtoolSample{starts("Flapping", "pve2", 1)}
	for _, tt := range []struct {
		name  string
		story dropStory
		want  []promtoolSample
	}{
		{"seldom", dropStory{drops: [][]int{nil, every(30), nil}}, pve2},
		{"at times often", dropStory{drops: [][]int{nil, every(9, 2, 3, 8), nil}}, pve2},
		{"without a pause", dropStory{drops: [][]int{nil, every(2), nil}}, pve2},
		{"for minutes", dropStory{drops: [][]int{nil, every(18), nil}, lasts: 3}, append(pve2, starts("Down", "pve2", 4))},
		{"two of three nodes", dropStory{drops: [][]int{every(13), every(15), nil}}, append(pve2, starts("Flapping", "pve1", 1))},
		{"one port of two nodes", dropStory{drops: [][]int{nil, every(7)}, port: true}, pve2},
		{"after a burst of another node", dropStory{drops: [][]int{{1, 2, 3, 4, 5, 6, 7, 8}, every(20)[1:], nil}}, append(pve2, starts("Flapping", "pve1", 1))},
		{"without the third observer", dropStory{drops: [][]int{nil, every(30), nil}, unread: true}, pve2},
		{"three drops", dropStory{drops: [][]int{nil, every(40), nil}}, nil},
		{"half an hour", dropStory{drops: [][]int{nil, every(7)[:5], nil}}, nil},
		{"rolling reboots", dropStory{drops: [][]int{every(30), {8, 38, 68, 98}, {11, 41, 71, 101}}, reboots: true}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const firing, minute = `ALERTS{alertstate="firing"}`, model.Duration(time.Minute)
			checks := []promtoolCheck{
				{"sum by (alertname, node) (count_over_time((" + firing + " unless " + firing + " offset 1m)[4h:1m]))", 200 * minute, tt.want},
				{"changes(count(" + firing + " or vector(0))[70m:1m])", 175 * minute, []promtoolSample{{"{}", 0}}},
				{firing, 200 * minute, nil},
			}
			c := promtoolCase{Name: tt.name, Interval: minute, Input: tt.story.input(200), Checks: checks}
			runPromtool(t, promtool, writeCase(t, []alerts.Group{rules}, minute, c))
		})
	}
}
