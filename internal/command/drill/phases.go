package drill

import (
	"time"

	"github.com/quorate/quorate/internal/operation"
)

// Names of the phases that the code refers to. Users also type some of them in --budget.
const (
	phaseOffline  = "offline"
	phaseFence    = "fence"
	phaseRecovery = "recovery"
	phaseStarted  = "started"
	phaseDegraded = "degraded"
	phaseBack     = "back"
	phaseClean    = "clean"
	phaseFailback = "failback"
	phaseDown     = "down"
	phaseInactive = "inactive"
	phaseFrozen   = "frozen"
	phaseUp       = "up"
)

// A Phase is an effect of a failure that a drill watches for, such as "the node is offline".
type Phase struct {
	Name     string             `json:"name"`
	Text     string             `json:"says"`
	After    *operation.Seconds `json:"seconds,omitempty"` // time from the failure until the phase was seen; nil if it was not
	Expected string             `json:"expected,omitempty"`
	Needed   bool               `json:"needed"`        // the drill fails if the phase does not happen
	Bad      bool               `json:"bad,omitempty"` // the drill fails if the phase happens
	Slow     bool               `json:"slow,omitempty"`

	limit time.Duration   // a phase that is first seen later than this is Slow; 0 for no limit
	seen  func(view) bool // reports whether the cluster shows the phase
}

// setTime records how long after the failure the phase was seen, and whether that is slow.
func (p *Phase) setTime(after time.Duration) {
	p.After = operation.SecondsOf(after)
	p.Slow = p.limit > 0 && after > p.limit
}

// failsDrill reports whether the phase is needed and did not happen, or is bad and happened.
func (p Phase) failsDrill() bool {
	if p.After == nil {
		return p.Needed
	}
	return p.Bad
}
