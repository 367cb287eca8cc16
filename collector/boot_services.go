package collector

import (
	"strconv"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
)

// addFailedServices adds the services that the journal names. A new exporter reads only the end of the journal, so it also adds those
// that had failed in this boot and are not named any more. open can be nil.
func (m *Metrics) addFailedServices(v bootwatch.View, open *faults.Open) {
	boot := strconv.FormatUint(uint64(v.Number), 10)
	isNamed := map[string]bool{}
	var failed []faults.Fault
	for _, d := range v.Daemons {
		if d.OfCeph {
			continue
		}
		isNamed[d.Name] = true
		m.Add(serviceFailed, boolean(d.Dead), v.Node, d.Name)
		if d.Dead {
			failed = append(failed, faults.Fault{Object: d.Name, Instance: boot})
		}
	}
	if open == nil {
		return
	}

	lasts := func(f *faults.Fault) pve.Bool {
		return pve.Bool{V: f.Instance == boot && !isNamed[f.Object], Known: true}
	}
	for _, f := range open.Follow(faults.FailedService, failed, lasts) {
		if !isNamed[f.Object] {
			m.Add(serviceFailed, 1, v.Node, f.Object)
		}
	}
}
