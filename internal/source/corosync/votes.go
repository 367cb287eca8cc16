package corosync

import "github.com/quorate/quorate/internal/source/corosync/votequorum"

// TieBreaker returns the ID of the node whose half keeps quorum if this partition splits into equal halves (auto_tie_breaker). It returns
// 0 if no node breaks the tie.
func (s Snapshot) TieBreaker() uint32 {
	if !s.Quorate {
		return 0
	}
	var members []uint32
	for _, m := range s.Members {
		if m.Up {
			members = append(members, m.ID)
		}
	}
	return s.Settings.TieBreaker(members)
}

// Votes returns what a forecast of the quorum needs.
func (s Snapshot) Votes() votequorum.Votes {
	v := votequorum.Votes{
		Expected:   int(s.ExpectedVotes),
		Majority:   int(s.QuorumVotes),
		QDevice:    s.QDevice.Configured,
		FiftyFifty: s.Settings.FiftyFifty(),
		KeepsVote:  s.Settings.KeepsVote(),
		TwoNode:    s.Settings.TwoNode(),
	}
	if s.QDevice.CastVote {
		v.Device = int(s.QDevice.Votes)
	}

	tieBreaker := s.TieBreaker()
	var nodes []votequorum.Node
	for _, m := range s.Members {
		n := votequorum.Node{Name: m.Name, Votes: int(m.Votes), Online: m.Up}
		if m.GetsDeviceVote {
			n.Device = int(s.QDevice.Votes)
		}
		if m.ID == tieBreaker {
			v.TieBreaker = m.Name
		}
		nodes = append(nodes, n)
	}
	v.SetNodes(nodes)
	return v
}
