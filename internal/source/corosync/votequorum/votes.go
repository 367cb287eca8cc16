// Package votequorum forecasts whether corosync keeps quorum when nodes fail. It follows are_we_quorate and calculate_quorum
// of corosync, and the algorithms of corosync-qnetd. It needs no library of corosync.
//
// A forecast starts from the numbers of the running corosync, not from corosync.conf. So it needs no code for the settings that
// only change these numbers: last_man_standing, allow_downscale, expected_votes and `pvecm expected`.
package votequorum

import "slices"

// Votes are the votes in corosync, with those of the quorum device.
type Votes struct {
	Present  int            `json:"present"` // of the online nodes and of the quorum device
	Expected int            `json:"expected"`
	Majority int            `json:"majority"` // needed for quorum
	QDevice  bool           `json:"qdevice"`  // a quorum device is configured
	Device   int            `json:"-"`        // votes that the node that was read gets from the quorum device
	Of       map[string]int `json:"-"`        // by node, also if it is offline

	// Members has the online nodes, and the votes that each gets from the quorum device over its own connection.
	Members map[string]int `json:"-"`
	// FiftyFifty is the algorithm ffsplit: the device votes only for at least half of the nodes. With lms, one is enough.
	FiftyFifty bool `json:"-"`
	// KeepsVote is lms with wait_for_all: the vote of the device does not show that its server runs.
	KeepsVote bool `json:"-"`
	// Server is that of the quorum device.
	Server Server `json:"-"`
	// TwoNode is two_node: one or two members need only one vote.
	TwoNode bool `json:"-"`
	// TieBreaker is the member with which half of the votes are enough. It is "" without auto_tie_breaker.
	TieBreaker string `json:"-"`
	// Estimated means that corosync was not read. The numbers are those of its default settings.
	Estimated bool `json:"-"`
	// Unsure says why corosync gave no usable answer. A forecast that quorum remains is unknown then.
	Unsure string `json:"-"`
}

// A Server is the machine that runs corosync-qnetd.
type Server struct {
	Host   string // its name or address; "" if that was not read
	Node   string // the node with which it fails; "" if none was found
	VMID   int    // the guest on Node; 0 if it is the node itself
	Unsure string // why it is unknown where it runs
}

// A Node is a configured node.
type Node struct {
	Name   string
	Votes  int
	Online bool
	Device int // votes that it gets from the quorum device
}

// SetNodes sets the nodes and counts the votes that are present. Device must be set before.
func (v *Votes) SetNodes(nodes []Node) {
	v.Of = map[string]int{}
	v.Members = map[string]int{}
	v.Present = v.Device
	for _, n := range nodes {
		v.Of[n.Name] = n.Votes
		if n.Online {
			v.Members[n.Name] = n.Device
			v.Present += n.Votes
		}
	}
}

// An Outcome is the state of the remaining nodes after a loss.
type Outcome struct {
	Quorate       bool     // all of them have quorum
	Votes, Needed int      // on the node that has the fewest votes
	Tie           bool     // half of the expected votes remain, so a tie breaker would decide
	NoDevice      []string // those that do not get the vote of the quorum device now
}

// Without forecasts that nodes fail at the same time. Nodes that are offline already change nothing.
func (v Votes) Without(lost ...string) Outcome {
	o := Outcome{Needed: v.Majority}
	var fromDevice []int // for each remaining node
	for name, device := range v.Members {
		if slices.Contains(lost, name) {
			continue
		}
		o.Votes += v.Of[name]
		fromDevice = append(fromDevice, device)
		if v.QDevice && device == 0 {
			o.NoDevice = append(o.NoDevice, name)
		}
	}
	slices.Sort(o.NoDevice)
	left := len(fromDevice)
	if left == 0 {
		return o
	}

	enoughNodes := !v.FiftyFifty || 2*left >= len(v.Of)
	if enoughNodes && !slices.Contains(lost, v.Server.Node) {
		o.Votes += slices.Min(fromDevice)
	}
	if v.TwoNode && left <= 2 {
		o.Needed = 1
	}

	// Corosync breaks no tie if the lost nodes could have quorum. It counts them, not their votes.
	o.Tie = o.Votes == v.Expected/2 && len(v.Members)-left < o.Needed
	_, isMember := v.Members[v.TieBreaker]
	hasTieBreaker := isMember && !slices.Contains(lost, v.TieBreaker)
	winsTie := o.Tie && hasTieBreaker
	o.Quorate = o.Votes >= o.Needed || winsTie
	return o
}

// WithoutDevice returns the votes after a failure of the quorum device.
func (v Votes) WithoutDevice() Votes {
	members := map[string]int{}
	for name := range v.Members {
		members[name] = 0
	}
	v.Members = members
	v.Present -= v.Device
	v.Device = 0
	return v
}

// UnsureWithout says why it is unknown whether quorum remains without some nodes, or returns "".
func (v Votes) UnsureWithout(lost ...string) string {
	switch {
	case v.Unsure != "":
		return v.Unsure
	case v.WithoutDevice().Without(lost...).Quorate:
		return "" // the quorum does not depend on the device, so doubts about the device do not matter
	case v.KeepsVote:
		return "with the algorithm lms and wait_for_all, corosync shows the vote of the quorum device even if the device has failed"
	}
	return v.Server.Unsure
}

// AtRisk reports whether one failure can end the quorum: that of a member or of the quorum device.
func (v Votes) AtRisk() bool {
	for name := range v.Members {
		if !v.Without(name).Quorate {
			return true
		}
	}
	return !v.WithoutDevice().Without().Quorate
}
