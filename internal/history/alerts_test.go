package history

import (
	"fmt"
	"testing"
	"time"
)

// alert adds an alert that fires between two minutes. It is inhibited until the minute free.
func (n *night) alert(name string, from, free, to float64) {
	labels := fmt.Sprintf(`alertname=%q,severity="warning",node="pve1"`, name)
	n.add(`ALERTS{alertstate="firing",subject="hardware",`+labels+`}`, at(from, 1), at(to, nan))
	n.add(`quorate:alert:since{`+labels+`}`, at(from, 1), at(to, nan))
	n.add(`quorate:problem{`+labels+`}`, at(free, 1), at(to, nan))
}

func TestAnAlertWithoutAMessageIsListedUnlessItWasInhibited(t *testing.T) {
	n := newNight(t)
	n.add(`up{job="pager"}`, at(0, 1))
	n.add(`quorate:node_up{node="pve1"}`, at(0, 1))
	n.alert("DiskLost", 5, 5, 10)
	n.add(`quorate_pager_sent_timestamp_seconds{alertname="DiskLost",kind="generic+https"}`, at(6, float64(n.begin.Add(6*time.Minute).Unix())))
	n.alert("DiskFailing", 6, 10, 11)
	n.alert("ZFSPoolDegraded", 7, 10, 20)
	n.alert("TemperatureCritical", 30, 30, 31)
	n.expect(t, `
02:05  5m 0s        alert DiskLost for pve1, sent by webhook
02:07  13m 0s       alert ZFSPoolDegraded for pve1, no message recorded in this time
02:30  1m 0s        alert TemperatureCritical for pve1, no message recorded in this time
`)
}
