package promcheck

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/prom"
)

// addStatusPage gives a test alert the link that Prometheus gives to a real alert with these labels.
func addStatusPage(ctx context.Context, p prom.Client, labels amroute.Labels) {
	all, _ := p.AlertRelabelings(ctx) // the item "external labels" reports a configuration that cannot be read
	for _, r := range all {
		pattern, err := regexp.Compile("^(?:" + cmp.Or(r.Regex, "(.*)") + ")$")
		if err != nil || r.Target != bundle.PageLabel || r.Action != "replace" {
			continue
		}

		var values []string
		for _, name := range r.Source {
			values = append(values, labels[name])
		}
		if source := strings.Join(values, r.Separator); pattern.MatchString(source) {
			labels[r.Target] = pattern.ReplaceAllString(source, r.Replacement)
		}
	}
}
