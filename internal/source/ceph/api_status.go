package ceph

import (
	"context"
	"errors"
	"math"

	"github.com/quorate/quorate/internal/text/measured"
)

// AllPools is the only key of MgrPart.PoolPGs if the pools of the PGs are unknown.
const AllPools int64 = -1

// apiStatus is the answer to /nodes/NODE/ceph/status. It is Ceph's `status`, with the whole maps of monitors and managers.
type apiStatus struct {
	Health Health
	Quorum []int
	MonMap MonMap
	MgrMap MgrMap
	OSDMap struct {
		Epoch measured.Number
		osdCounts
	}
	PGMap struct {
		pgReport
		Total *measured.Number `json:"bytes_total"`
		Used  *measured.Number `json:"bytes_used"`
	}

	node    string // that has answered
	cleared map[string]string
}

// osdCounts change whenever an OSD goes up or down, or in or out.
type osdCounts struct {
	All     int             `json:"num_osds"`
	Up      int             `json:"num_up_osds"`
	In      int             `json:"num_in_osds"`
	UpSince measured.Number `json:"osd_up_since"`
	InSince measured.Number `json:"osd_in_since"`
}

func (s *apiStatus) validate() error {
	if s.Health.Status == "" || s.Quorum == nil {
		return errors.New("it has no health or no list of monitors in quorum")
	}
	for _, pgs := range s.PGMap.Counts {
		if pgs.State == "" || pgs.Count <= 0 {
			return errors.New("a state of PGs has no valid name or count")
		}
	}
	return s.MonMap.validate()
}

func readAPIStatus(ctx context.Context, api API, node string) (apiStatus, error) {
	status, err := readFromAPI[apiStatus](ctx, api, node, "status")
	if err != nil {
		return apiStatus{}, err
	}
	status.node = node

	if err := status.validate(); err != nil {
		return apiStatus{}, newError(ErrAnswer, err, "unexpected status of Ceph from %s", node)
	}
	if len(status.Quorum) == 0 {
		return apiStatus{}, noQuorumError()
	}
	return status, nil
}

func (s apiStatus) monPart() MonPart {
	return MonPart{Status: Status{Health: s.Health, Quorum: s.Quorum}, Cleared: s.cleared, MonMap: &s.MonMap, MgrMap: &s.MgrMap}
}

func (s apiStatus) mgrPart() MgrPart {
	p := MgrPart{
		PGs:   s.PGMap.PGSummary,
		Usage: &Usage{Total: Space{Total: orUnknown(s.PGMap.Total), Used: unknown(), UsedRaw: orUnknown(s.PGMap.Used)}},
	}
	if p.Usage.Total.Total == 0 { // no OSD has reported to a manager that has just started
		p.Usage.Total = Space{Total: unknown(), Used: unknown(), UsedRaw: unknown()}
	}

	states := map[string]int{}
	for _, pgs := range s.PGMap.Counts {
		states[pgs.State] += pgs.Count
	}
	if len(states) > 0 {
		p.PoolPGs = map[int64]map[string]int{AllPools: states}
	}
	return p
}

func unknown() measured.Number { return measured.Number(math.NaN()) }

// orUnknown returns a number that the API may have left out.
func orUnknown(n *measured.Number) measured.Number {
	if n == nil {
		return unknown()
	}
	return *n
}
