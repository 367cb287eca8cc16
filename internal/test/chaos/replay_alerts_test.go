package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"
)

// A firingKey identifies an alert in each rule engine.
type firingKey struct{ incident, alert, labels string }

func newFiringKey(all map[string]string) firingKey {
	// vmalert adds alertgroup. The series ALERTS has a name and alertstate.
	omitted := []string{"cluster", "alertname", "alertgroup", "alertstate", "__name__"}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !slices.Contains(omitted, name) {
			pairs = append(pairs, name+"="+all[name])
		}
	}
	return firingKey{all["cluster"], all["alertname"], strings.Join(pairs, " ")}
}

// A firingPeriod has its times from the start of the replay. One that has not ended lasts until replayLength.
type firingPeriod struct{ from, to time.Duration }

// A firingLog has the periods in which each alert has fired.
type firingLog map[firingKey][]firingPeriod

// note handles an alert as Alertmanager does: it fires until endsAt, unless it is sent again before.
func (l firingLog) note(key firingKey, now, endsAt time.Duration) {
	endsAt = min(max(endsAt, now), replayLength)
	periods := l[key]
	switch last := len(periods) - 1; {
	case last >= 0 && periods[last].to >= now:
		periods[last].to = endsAt
	case endsAt > now:
		l[key] = append(periods, firingPeriod{now, endsAt})
	}
}

// describe returns the periods of an alert in seconds from the fault.
func (l firingLog) describe(key firingKey) string {
	var all []string
	for _, p := range l[key] {
		text := fmt.Sprintf("%.0f..", (p.from - replayFaultAt).Seconds())
		if p.to < replayLength {
			text += fmt.Sprintf("%.0f", (p.to - replayFaultAt).Seconds())
		}
		all = append(all, text)
	}
	return cmp.Or(strings.Join(all, ", "), "never")
}

func firingKeys(logs ...firingLog) []firingKey {
	all := firingLog{}
	for _, l := range logs {
		maps.Copy(all, l)
	}
	return slices.SortedFunc(maps.Keys(all), func(a, b firingKey) int {
		return cmp.Or(cmp.Compare(a.incident, b.incident), cmp.Compare(a.alert, b.alert), cmp.Compare(a.labels, b.labels))
	})
}

func firingTable(simulation, prometheus, vmalert firingLog) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "incident\talert\tsimulation\tPrometheus\tvmalert\tlabels")
	for _, k := range firingKeys(simulation, prometheus, vmalert) {
		cells := []string{k.incident, k.alert, simulation.describe(k), prometheus.describe(k), vmalert.describe(k), k.labels}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // a strings.Builder does not fail
	return b.String()
}

// A firingReceiver has the part of Alertmanager's API to which a rule engine sends.
type firingReceiver struct {
	start time.Time
	mu    sync.Mutex
	log   firingLog
}

func (r *firingReceiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var posted []struct {
		Labels map[string]string `json:"labels"`
		EndsAt time.Time         `json:"endsAt"`
	}
	if err := json.NewDecoder(request.Body).Decode(&posted); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range posted {
		r.log.note(newFiringKey(a.Labels), time.Since(r.start), a.EndsAt.Sub(r.start))
	}
}
