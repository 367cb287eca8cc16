package collector

import (
	"context"
	"time"
)

var pagerSent = NewGauge("quorate_pager_sent_timestamp_seconds",
	"Time when the pager of this node last sent a message about the alert with this kind of service.", "alertname", "kind")

var pagerBootSent = NewGauge("quorate_pager_boot_sent_timestamp_seconds",
	"Time when the pager of this node sent the reason for a boot to a receiver. Present for 2 hours. boot is the value of quorate_boot_id.",
	"to", "node", "boot")

// PagerMessagesPath lists PagerMessages as JSON, on PagerPort of a node with the pager.
const (
	PagerMessagesPath = "/sent"
	PagerPort         = 9925
)

// A PagerMessage is the last message about an alert that a kind of service accepted.
type PagerMessage struct {
	Alert string    `json:"alert"`
	Kind  string    `json:"kind"`
	At    time.Time `json:"at"`
	Boot  *SentBoot `json:"boot,omitempty"` // instead of Alert and Kind
}

// A SentBoot is a boot whose reason a receiver has got.
type SentBoot struct {
	To     string `json:"to"`
	Node   string `json:"node"`
	Number string `json:"number"`
}

func PagerSpec() Spec {
	return Spec{
		Name: "pager", Scope: Node, On: true,
		Help:     "Messages that the pager of this node has sent. Without a pager, there are no metrics.",
		Families: []*Family{pagerSent, pagerBootSent},
		Has:      func(s Sources) bool { return s.Pager != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			all, err := s.Pager(ctx)
			for _, p := range all {
				if b := p.Boot; b != nil {
					m.Add(pagerBootSent, float64(p.At.Unix()), b.To, b.Node, b.Number)
				} else {
					m.Add(pagerSent, float64(p.At.Unix()), p.Alert, p.Kind)
				}
			}
			return err
		},
	}
}
