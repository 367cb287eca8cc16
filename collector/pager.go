package collector

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

var pagerSent = NewGauge(metricname.PagerSentTimestamp,
	"Time when the pager of this node last sent a message about the alert with this kind of service.", "alertname", "kind")

var pagerBootSent = NewGauge(metricname.PagerBootSentTimestamp,
	"Time when the pager of this node sent the reason for a boot to a receiver. Present for 2 hours. boot is the value of quorate_boot_id.",
	"to", "node", "boot")

var pagerAlertSent = NewGauge(metricname.PagerAlertSentTimestamp,
	"Time when a pager last sent the start (firing) or the end (resolved) of one alert to a receiver, according to the pager of this node. Present for at least a day.",
	"alertname", "fingerprint", "to", "status")

var pagerAlertStart = NewGauge(metricname.PagerAlertStartTimestamp,
	"Start of a critical alert or a warning that the Alertmanager of this node has now.", "alertname", "fingerprint")

var pagerAlertSince = NewGauge(metricname.PagerAlertSinceTimestamp,
	"Time that the pager of this node has named in its message about an alert that has not ended. Label kind is start, or seen if the fault can be older.",
	"alertname", "fingerprint", "to", "kind")

var pagerFileUnsaved = NewGauge(metricname.PagerFileUnsaved,
	"1 if the pager of this node cannot save a file, else 0. A reset of the node can then lose a message.", "node", "file")

var pagerFileLost = NewGauge(metricname.PagerFileLostTimestamp,
	"Time when the pager of this node started without a file that it could not read. With outbox.json, unsent messages are lost. "+
		"Present until its next start.", "node", "file")

// PagerFilesPath is the HTTP path at which a pager's relay lists its PagerFiles as JSON. The relay listens on PagerPort.
const PagerFilesPath = "/files"

// A PagerFile is the state of a file in which a pager keeps its messages.
type PagerFile struct {
	Node    string    `json:"node"`
	Name    string    `json:"name"`
	Unsaved bool      `json:"unsaved"`         // the last save has failed, or hangs
	LostAt  time.Time `json:"lostAt,omitzero"` // when the relay started and could not read the file
}

// PagerMessagesPath is the HTTP path at which a pager's relay lists its PagerMessages as JSON. The relay listens on PagerPort.
const (
	PagerMessagesPath = "/sent"
	PagerPort         = 9925
)

// A PagerMessage is an entry in the relay's list of sent notifications. It has one of three forms. With Boot, it records that the reason
// for a boot was sent. With One, it is about a single alert. With neither, At is the last time that a kind of service, such as mail,
// accepted a notification for the alert name Alert.
type PagerMessage struct {
	Alert string      `json:"alert"`
	Kind  string      `json:"kind"`
	At    time.Time   `json:"at"`
	Boot  *SentBoot   `json:"boot,omitempty"` // instead of Alert and Kind
	One   *PagerAlert `json:"one,omitempty"`  // instead of Kind
	Since FaultTime   `json:"since,omitzero"` // the start of the fault that the notification about One named
}

// A FaultTime is the time at which a fault started, or at which it was first seen.
type FaultTime struct {
	At   time.Time     `json:"at"`
	Kind FaultTimeKind `json:"kind"`
}

// A FaultTimeKind says what a FaultTime is.
type FaultTimeKind string

// The kinds of a FaultTime.
const (
	FaultStart FaultTimeKind = "start" // an exporter saw the fault begin
	FaultSeen  FaultTimeKind = "seen"  // the fault was first seen then, and can be older
)

// A PagerAlert identifies one alert and the receiver To that it was sent to. If To is empty, the entry only says that the alert fires, and
// PagerMessage.At is the start of the alert.
type PagerAlert struct {
	Fingerprint string `json:"fingerprint"`
	To          string `json:"to,omitempty"`
	Status      string `json:"status"` // firing or resolved
}

// A SentBoot records that the receiver To was notified of the reason for a boot of Node. Number is the value of quorate_boot_id.
type SentBoot struct {
	To     string `json:"to"`
	Node   string `json:"node"`
	Number string `json:"number"`
}

// PagerSpec returns the collector of the notifications that this node's pager has sent.
func PagerSpec() Spec {
	return Spec{
		Name: "pager", Scope: Node,
		Help:     "Messages that the pager of this node has sent, and the state of its files. Without a pager, there are no metrics.",
		Families: []*Family{pagerSent, pagerBootSent, pagerAlertSent, pagerAlertStart, pagerAlertSince, pagerFileUnsaved, pagerFileLost},
		Has:      func(s Sources) bool { return s.Pager != nil },
		Lacks:    "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			all, err := s.Pager(ctx)
			for _, p := range all {
				addPagerMessage(m, p)
			}
			if err != nil || s.PagerFiles == nil {
				return err
			}

			files, err := s.PagerFiles(ctx)
			for _, f := range files {
				m.Add(pagerFileUnsaved, boolean(f.Unsaved), f.Node, f.Name)
				m.addKnownTime(pagerFileLost, f.LostAt, f.Node, f.Name)
			}
			return err
		},
	}
}

func addPagerMessage(m *Metrics, p PagerMessage) {
	exact := unixSeconds(p.At)
	switch {
	case p.Boot != nil:
		m.Add(pagerBootSent, float64(p.At.Unix()), p.Boot.To, p.Boot.Node, p.Boot.Number)
	case p.One == nil:
		m.Add(pagerSent, float64(p.At.Unix()), p.Alert, p.Kind)
	case p.One.To == "":
		m.Add(pagerAlertStart, exact, p.Alert, p.One.Fingerprint)
	default:
		m.Add(pagerAlertSent, exact, p.Alert, p.One.Fingerprint, p.One.To, p.One.Status)
		m.addKnownTime(pagerAlertSince, p.Since.At, p.Alert, p.One.Fingerprint, p.One.To, string(p.Since.Kind))
	}
}
