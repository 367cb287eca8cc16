package collector

import "github.com/quorate/quorate/internal/pve"

var (
	drillPassedAt = NewGauge("quorate_drill_last_passed_timestamp_seconds",
		"Unix time at which a drill of this kind last passed. Absent if none has. A later one may have failed, see "+
			"quorate_drill_last_run_passed.", "drill")
	drillRunAt = NewGauge("quorate_drill_last_run_timestamp_seconds",
		"Unix time at which the last drill of this kind ended, or started if it has not ended.", "drill")
	drillPassed = NewGauge("quorate_drill_last_run_passed",
		"1 if the last drill of this kind has passed. 0 if it has failed, was interrupted, or still runs. See also "+
			"quorate_drill_last_passed_writes_measured.", "drill")
	drillWrites = NewGauge("quorate_drill_last_passed_writes_measured",
		"1 if the last drill of this kind that passed has timed writes to Ceph and read them back. 0 if it has passed without that. "+
			"Absent for the drill network, and for results of earlier releases.", "drill")
)

// addDrills adds the results of the last drills.
func (m *Metrics) addDrills(all pve.Drills) {
	for _, d := range all {
		m.Add(drillRunAt, float64(d.Last.At.Unix()), d.Drill)
		m.Add(drillPassed, boolean(d.Last.Result == pve.DrillPassed), d.Drill)
		if d.Passed != nil {
			m.Add(drillPassedAt, float64(d.Passed.At.Unix()), d.Drill)
			if d.Passed.Writes != "" {
				m.Add(drillWrites, boolean(d.Passed.Writes == pve.WritesMeasured), d.Drill)
			}
		}
	}
}
