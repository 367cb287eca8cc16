package ammerge

import (
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/pager"
)

// HeartbeatRule returns a rule file with an alert that always fires, and has the label by which the route of a Delivery knows it.
func HeartbeatRule() ([]byte, error) {
	rule := alerts.Rule{
		Alert:       pager.HeartbeatAlert,
		Expr:        "vector(1)",
		Labels:      map[string]string{HeartbeatLabel: HeartbeatSender, "severity": "none"},
		Annotations: map[string]string{"summary": "Prometheus and Alertmanager work"},
	}
	return yaml.Marshal(map[string][]alerts.Group{"groups": {{Name: "heartbeat", Interval: "15s", Rules: []alerts.Rule{rule}}}})
}
