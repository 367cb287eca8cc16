package check

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/quorate/quorate/internal/exporter/alertpath"
)

const (
	scrapedItem   = "Prometheus"
	alertPathItem = "monitoring"
)

// withAlertPath adds what the running exporter has found out about its Prometheus and its Alertmanager. A fault replaces the item about the
// last scrape. An exporter that is older, or does not watch them, adds nothing.
func (e Exporters) withAlertPath(ctx context.Context, address string, items []Item) []Item {
	var answer alertpath.Answer
	text, _, err := e.fetch(ctx, address, alertpath.Path)
	if err != nil || json.Unmarshal([]byte(text), &answer) != nil || !answer.IsWatched {
		return items
	}
	if answer.Fault == nil {
		return append(items, Item{alertPathItem, OK, "the exporter has found no fault on the way of an alert", ""})
	}

	items = slices.DeleteFunc(items, func(i Item) bool { return i.Name == scrapedItem })
	return append(items, Item{alertPathItem, Failed, answer.Fault.Description, answer.Fault.FirstStep + " This line ends a minute after the repair."})
}
