package whatif

import (
	"errors"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// ErrNoForecast means that an exporter lacks the state of its cluster.
var ErrNoForecast = errors.New("there is no forecast, because the exporter reads no node with quorum; `quorate status` shows why")

// OfExporter is Run for the answer that an exporter has given for these names. The answer must have a Forecast.
func OfExporter(a nodestatus.Answer, clusterName string, names []string) (*Report, error) {
	f := a.Forecast
	if !f.HasQuorum {
		return nil, ErrNoForecast
	}

	s := cluster.State{Nodes: f.Nodes, Unread: map[cluster.Part]error{cluster.PartCeph: errors.New("the exporter does not read Ceph now")}}
	if f.HasNoCeph || f.OSDsUp != nil {
		s.Ceph = &cluster.Ceph{Absent: f.HasNoCeph}
		for id, isUp := range f.OSDsUp {
			s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: id, Up: isUp})
		}
	}
	if _, err := parseFailure(s, names); err != nil {
		return nil, err
	}
	if len(s.Nodes) == 1 {
		return nil, errOneNode
	}

	// Users ask right after a change, and the exporter reads such facts only every few minutes.
	r := &Report{At: a.At, Cluster: clusterName, Forecasts: f.Answers}
	if !f.GuestsReadAt.IsZero() {
		age := human.RoundedDuration(a.At.Sub(f.GuestsReadAt))
		r.NotRead = []string{"a change of an HA guest in the last " + age + ", or a recent one of an HA rule or a storage; --host NODE reads them"}
	}
	return r, nil
}
