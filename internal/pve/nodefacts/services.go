package nodefacts

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// service returns the fact of one unit. After a failure it is read each minute, so that its start shows soon.
func service(unit string, every time.Duration) Fact[pve.ServiceState] {
	return Fact[pve.ServiceState]{
		Key:   keyOfService + unit,
		Name:  "the service " + unit,
		Lane:  OfSystemd,
		Every: every,
		Read: func(ctx context.Context, api pve.API, node string, _ pve.ServiceState) (pve.ServiceState, error) {
			return pve.ReadServiceState(ctx, api, node, unit)
		},
		EveryAfter: func(n Node, state pve.ServiceState) time.Duration {
			isDoubtfulManager := unit == pve.UnitHAManager && n.UsesHA && state != pve.ServiceRunning
			if state == pve.ServiceFailed || isDoubtfulManager {
				return min(every, faultInterval)
			}
			return 0
		},
	}
}

// haManager returns the fact of pve-ha-crm. On a node that is not the HA master, nothing else shows that it is dead.
func haManager() Fact[pve.ServiceState] { return service(pve.UnitHAManager, 5*time.Minute) }

// chrony returns the fact of the time service. The other time services replace its package, so if it is enabled and stopped, nothing
// sets the clock. That counts as a failure from the second read on, because a restart passes through the same state.
func chrony() Fact[pve.ServiceState] {
	f := service(pve.UnitChrony, 10*time.Minute)
	f.Read = func(ctx context.Context, api pve.API, node string, last pve.ServiceState) (pve.ServiceState, error) {
		s, err := pve.ReadService(ctx, api, node, pve.UnitChrony)
		switch {
		case s.State != pve.ServiceStopped:
			return s.State, err
		case !s.IsEnabled:
			return pve.ServiceDisabled, nil
		case last == pve.ServiceStopped, last == pve.ServiceFailed:
			return pve.ServiceFailed, nil
		}
		return pve.ServiceStopped, nil
	}
	f.EveryAfter = func(_ Node, state pve.ServiceState) time.Duration {
		if state == pve.ServiceStopped || state == pve.ServiceFailed {
			return faultInterval
		}
		return 0
	}
	return f
}

// pvestatd returns the fact that distinguishes a dead pvestatd from one that waits for a storage.
func pvestatd() Fact[pve.ServiceState] {
	f := service(pve.UnitPVEStatd, 30*time.Second)
	f.Wanted = func(n Node) bool { return n.Silent }
	f.Unwanted = "its reports show that it runs"
	return f
}

// Services has the readings of units, by their names.
type Services map[string]*Values[pve.ServiceState]

// Recent returns the recent states by unit and node. Each unit has a map.
func (s Services) Recent() map[string]map[string]pve.ServiceState {
	all := make(map[string]map[string]pve.ServiceState, len(s))
	for unit, values := range s {
		all[unit] = values.Recent()
	}
	return all
}
