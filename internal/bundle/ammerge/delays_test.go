package ammerge

import (
	"regexp"
	"strings"
	"testing"
)

func TestRoutesThatMuteOrDelayCriticalAlertsAreNamed(t *testing.T) {
	for route, want := range map[string]string{
		"{match: {severity: critical}, mute_time_intervals: [night, sunday]}": `mutes critical alerts during "night", "sunday"`,
		"{match: {alertname: NodeDown}, active_time_intervals: [day]}":        `only during "day" \(NodeDown\)`,
		"{match: {cluster: lab}, group_wait: 10m}":                            `delays critical alerts by 10m.* in that route`,
		"{group_wait: 10m, routes: [{match: {severity: critical}}]}":          `by 10m.* in the parent route`,
		"{group_interval: 1h}": `further critical alerts of a group by up to 1h`,

		"{group_interval: 1h, group_by: ['...']}":                                    `^$`,
		"{group_wait: 10m, routes: [{match: {severity: critical}, group_wait: 1m}]}": `^$`,
		"{mute_time_intervals: [night], routes: [{match: {severity: critical}}]}":    `^$`,
		"{match: {severity: warning}, mute_time_intervals: [night]}":                 `^$`,
		"{match: {team: db}, routes: [{mute_time_intervals: [night]}]}":              `^$`,
		"{match: {node: pve9}, receiver: b, group_wait: 1h}":                         `^$`,
	} {
		r := must(Merge([]byte("route:\n  receiver: a\n  routes:\n  - "+route+"\n"+hook), Choice{}, ""))
		if got := strings.Join(r.Warnings, "\n"); len(r.Warnings) > 1 || !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: got %q, want %s", route, got, want)
		}
	}
}
