package whatif

import (
	"errors"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/pve"
)

// OfExporter is Run for the answer that an exporter has given for these names. The answer must have a Forecast.
func OfExporter(a nodestatus.Answer, clusterName string, names []string) (*Report, error) {
	f := a.Forecast
	if !f.HasQuorum {
		return nil, errors.New("there is no forecast, because the exporter reads no node with quorum; `quorate status` shows why")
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
	return &Report{At: a.At, Cluster: clusterName, Forecasts: f.Answers}, nil
}
