package cluster

import "time"

// A LastAnswer is what an exporter with only a token knew when a node last answered. It is about the past, and no evidence for the
// present. The guests are in State.LastSeen. The exporter saves it as JSON.
type LastAnswer struct {
	At       time.Time `json:"at"`
	QuorumAt time.Time `json:"quorumAt,omitzero"` // the last answer with quorum
	Name     string    `json:"name,omitempty"`    // of the cluster
	Nodes    []string  `json:"nodes,omitempty"`

	Problems     []PastProblem `json:"problems,omitempty"`     // the first ones of the verdict
	MoreProblems int           `json:"moreProblems,omitempty"` // the number of the others
}

// A PastProblem is a Problem of an earlier time.
type PastProblem struct {
	Code     Code     `json:"code"`
	Severity Severity `json:"severity"`
	Sentence string   `json:"sentence"` // without what was to happen next
	IsEffect bool     `json:"isEffect,omitempty"`
}
