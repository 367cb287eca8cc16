package promcheck

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/metricname"
)

// checkAlertsFiles reports the alerts files of the exporters that have a mistake, or keys that the loaded core lacks.
func (s snapshot) checkAlertsFiles(ctx context.Context, p prom.Client) (items []check.Item) {
	if s.rulesErr != nil {
		return nil
	}
	broken, err := p.Query(ctx, "max by (instance) ("+s.names.Metric(metricname.AlertsFileMistakeLine)+")", time.Time{})
	if err != nil {
		return []check.Item{unreadable(check.AlertsFileItem, err)}
	}
	for _, one := range broken {
		found := fmt.Sprintf("that of %s has a mistake in line %s", one.Metric["instance"], one.Value)
		if one.Value == 0 {
			found = fmt.Sprintf("that of %s cannot be read", one.Metric["instance"])
		}
		items = append(items, failed(check.AlertsFileItem, found, "correct what the status page of that exporter names"))
	}
	if s.core == nil {
		return items
	}

	files, err := s.readRuleKeys(ctx, p)
	if err != nil {
		return append(items, unreadable(check.AlertsFileItem, err))
	}
	loaded, err := p.RuleKeys(ctx)
	if err != nil {
		return append(items, unreadable(check.AlertsFileItem, err))
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		settings := normal.Settings{Path: path, RuleKeys: files[path]}
		if keys := settings.KeysNotInEffect(loaded); keys != nil {
			items = append(items, check.KeysNotInEffect(settings, keys))
		}
	}
	return items
}

// readRuleKeys returns the keys that the exporters have in their alerts files, by the path of the file.
func (s snapshot) readRuleKeys(ctx context.Context, p prom.Client) (map[string][]normal.RuleKey, error) {
	series, err := p.Query(ctx, "group by (file, line, key, checksum) ("+s.names.Metric(metricname.AlertsFileRuleKey)+")", time.Time{})
	files := map[string][]normal.RuleKey{}
	for _, one := range series {
		line, _ := strconv.Atoi(string(one.Metric["line"])) // the exporter has written a number
		path := string(one.Metric["file"])
		files[path] = append(files[path], normal.RuleKey{Line: line, Text: string(one.Metric["key"]), Sum: string(one.Metric["checksum"])})
	}
	for _, keys := range files {
		slices.SortFunc(keys, func(a, b normal.RuleKey) int { return a.Line - b.Line })
	}
	return files, err
}
