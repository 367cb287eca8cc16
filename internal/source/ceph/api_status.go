package ceph

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/measured"
)

// AllPools is the only key of MgrPart.PoolPGs if the pools of the PGs are unknown.
const AllPools int64 = -1

// apiStatus is the status of Ceph from one node.
type apiStatus struct {
	pve.CephStatus

	node    string // that has answered
	spare   string // another node that is online, or ""
	cleared map[string]string

	managerActiveAt time.Time // the manager has reported after this time
}

func (s apiStatus) validate() error {
	if s.Health.Status == "" || s.QuorumRanks == nil {
		return errors.New("it has no health or no list of monitors in quorum")
	}
	for _, pgs := range s.PGMap.States {
		if pgs.Name == "" || pgs.Count == 0 {
			return errors.New("a state of PGs has no name or count")
		}
	}
	return nil
}

func readAPIStatus(ctx context.Context, api API, node string) (apiStatus, error) {
	answer, err := readFromAPI[pve.CephStatus](ctx, api, node, "status")
	if err != nil {
		return apiStatus{}, err
	}

	status := apiStatus{CephStatus: answer, node: node}
	if err := status.validate(); err != nil {
		return apiStatus{}, newError(ErrAnswer, err, "unexpected status of Ceph from %s", node)
	}
	if len(status.QuorumRanks) == 0 {
		return apiStatus{}, noQuorumError()
	}
	return status, nil
}

// hasSameOSDStates reports whether no OSD has gone up or down, or in or out, between two statuses.
func (s apiStatus) hasSameOSDStates(other apiStatus) bool {
	a, b := s.OSDMap, other.OSDMap
	a.Epoch, b.Epoch = 0, 0 // it also changes for other reasons
	return a == b
}

func (s apiStatus) monPart() MonPart {
	return MonPart{Status: Status{Health: s.health(), Quorum: s.QuorumRanks}, Cleared: s.cleared, MonMap: s.monMap(), MgrMap: s.mgrMap()}
}

func (s apiStatus) health() Health {
	h := Health{Status: s.Health.Status, Checks: map[string]HealthCheck{}}
	for code, raised := range s.Health.Checks {
		check := HealthCheck{Severity: raised.Severity, Muted: raised.Muted.V}
		check.Summary.Message = raised.Summary.Message
		h.Checks[code] = check
	}
	return h
}

func (s apiStatus) monMap() *MonMap {
	m := &MonMap{Release: s.MonMap.Release, ReleaseName: s.MonMap.ReleaseName}
	for _, mon := range s.MonMap.Mons {
		m.Mons = append(m.Mons, Mon(mon))
	}
	return m
}

func (s apiStatus) mgrMap() *MgrMap {
	m := &MgrMap{Available: s.MgrMap.Available, Active: s.MgrMap.Active, Modules: s.MgrMap.Modules, AlwaysOn: s.MgrMap.AlwaysOn}
	for _, standby := range s.MgrMap.Standbys {
		m.Standbys = append(m.Standbys, struct{ Name string }(standby))
	}
	for _, module := range s.MgrMap.AvailableModules {
		m.AvailableModules = append(m.AvailableModules, MgrModule(module))
	}
	return m
}

func (s apiStatus) mgrPart() MgrPart {
	p := MgrPart{
		PGs: PGSummary{
			Degraded:            s.PGMap.Degraded,
			Misplaced:           s.PGMap.Misplaced,
			Unfound:             s.PGMap.Unfound,
			RecoveryBytesPerSec: s.PGMap.RecoveryBytes,
		},
		ClientIO: &ClientIO{ReadBytes: s.PGMap.ReadBytes, WriteBytes: s.PGMap.WriteBytes, ReadOps: s.PGMap.ReadOps, WriteOps: s.PGMap.WriteOps},
		Usage:    &Usage{Total: Space{Total: orUnknown(s.PGMap.Total), Used: unknown(), UsedRaw: orUnknown(s.PGMap.Used)}},
	}
	if p.Usage.Total.Total == 0 { // no OSD has reported to a manager that has just started
		p.Usage.Total = Space{Total: unknown(), Used: unknown(), UsedRaw: unknown()}
		p.ClientIO = nil
	}

	states := map[string]int{}
	for _, pgs := range s.PGMap.States {
		states[pgs.Name] += pgs.Count
	}
	if len(states) > 0 {
		p.PoolPGs = map[int64]map[string]int{AllPools: states}
	}
	return p
}

func unknown() measured.Number { return measured.Number(math.NaN()) }

// orUnknown returns a number that the API may have left out.
func orUnknown(n pve.Measured) measured.Number {
	if !n.Known {
		return unknown()
	}
	return measured.Number(n.V)
}
