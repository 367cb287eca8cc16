package nodefacts

import (
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Local has the facts that an exporter on a node reads through the API: its own pvestatd, certificate and load, the HA managers, and two clocks.
//
// The forecast only needs one running standby manager. So an exporter whose own node has one sends no request for that, and
// in a healthy cluster only the exporter of the master asks.
type Local struct {
	*Reader

	self        string
	managerRuns func() bool
	services    Services
	certificate *Values[time.Time]
	load        *Values[*Load]
	clocks      *Values[time.Duration]
	master      atomic.Pointer[string]
	isStandby   atomic.Bool
}

// NewLocal returns the Local of the node self. managerRuns reports whether pve-ha-crm certainly runs there, and must not block.
func NewLocal(api API, self string, managerRuns func() bool, now func() time.Time, log *slog.Logger) *Local {
	l := &Local{Reader: NewReader(api, now, log), self: self, managerRuns: managerRuns}
	l.SetMaster("")

	statistics := pvestatd()
	statistics.Wanted = func(n Node) bool { return n.Silent && n.Name == self }
	statistics.Unwanted = "its reports show that it runs, or it is of another node"
	managers := haManager()
	managers.Wanted = func(n Node) bool {
		master := *l.master.Load()
		return master != "" && n.Name != master && !l.isStandby.Load()
	}
	managers.Unwanted = "HA has no guests, the node is the HA master, or this node has a standby manager"

	l.services = Services{pve.UnitPVEStatd: Add(l.Reader, statistics), pve.UnitHAManager: Add(l.Reader, managers)}

	certificate := CertificateEnd(now)
	certificate.Wanted = func(n Node) bool { return n.Name == self }
	l.certificate = Add(l.Reader, certificate)
	l.load = Add(l.Reader, ownLoad(self))
	l.clocks = Add(l.Reader, otherClocks(l.Reader, self))
	return l
}

// Load returns the load of this node, or nil.
func (l *Local) Load() *Load { return l.load.Recent()[l.self] }

// CertificateEnd returns the last value of that fact for this node, or the zero time.
func (l *Local) CertificateEnd() time.Time { return l.certificate.Last()[l.self].Value }

// SetMaster takes the node of the HA master, or "" if there is none, or HA has no guests.
func (l *Local) SetMaster(node string) { l.master.Store(&node) }

// Services calls Observe, and returns the recent states by unit and node.
func (l *Local) Services(members []Node) map[string]map[string]pve.ServiceState {
	runs := l.managerRuns()
	l.isStandby.Store(runs && *l.master.Load() != l.self)
	for i := range members {
		members[i].UsesHA = *l.master.Load() != ""
	}
	l.Observe(members)

	states := l.services.Recent()
	if runs {
		states[pve.UnitHAManager][l.self] = pve.ServiceRunning
	}
	return states
}
