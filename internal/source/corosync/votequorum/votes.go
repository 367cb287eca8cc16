package votequorum

import "slices"

// Votes are the votes of the nodes and of the quorum device, and the settings that decide whether they are enough for quorum.
type Votes struct {
	Present  int            `json:"present"` // the votes of the online nodes and of the quorum device
	Expected int            `json:"expected"`
	Majority int            `json:"majority"` // the votes that are needed for quorum
	QDevice  bool           `json:"qdevice"`  // a quorum device is configured
	Device   int            `json:"-"`        // the votes that the quorum device casts for the node on which corosync was read
	Of       map[string]int `json:"-"`        // the votes of each configured node, online or not

	// Members has an entry for each online node: the votes that the quorum device casts for this node. The numbers can differ, because
	// each node has its own connection to the server of the device.
	Members map[string]int `json:"-"`
	// FiftyFifty means that the quorum device uses ffsplit: it votes only for a partition with at least half of the nodes. With the other
	// algorithm, lms, one node is enough.
	FiftyFifty bool `json:"-"`
	// KeepsVote means lms with wait_for_all. The device then keeps voting after its server has failed, so its vote does not show that the
	// server runs.
	KeepsVote bool `json:"-"`
	// Server is the machine that runs corosync-qnetd for the quorum device.
	Server Server `json:"-"`
	// TwoNode means that two_node is in effect: a partition of one or two nodes needs only one vote.
	TwoNode bool `json:"-"`
	// TieBreaker is the node whose partition keeps quorum with exactly half of the votes. It is "" without auto_tie_breaker.
	TieBreaker string `json:"-"`
	// Estimated means that corosync was not read. The numbers are those that corosync would have with its default settings.
	Estimated bool `json:"-"`
	// Unsure says why corosync gave no usable answer, or is "". If it is set, a forecast that quorum remains must count as unknown.
	Unsure string `json:"-"`
}

// A Server is the machine that runs corosync-qnetd.
type Server struct {
	Host   string // its name or address; "" if that was not read
	Node   string // the cluster node that the server runs on, and so fails with; "" if none was found
	VMID   int    // the guest on Node that runs the server; 0 if it runs on the node itself
	Unsure string // why the location of the server could not be read; "" if it could
}

// A Node is a configured node.
type Node struct {
	Name   string
	Votes  int
	Online bool
	Device int // votes that it gets from the quorum device
}

// SetNodes sets Of, Members and Present from the configured nodes. Device must be set first, because Present includes it.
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
	Quorate       bool     // all remaining nodes have quorum
	Votes, Needed int      // the votes of the remaining node that has the fewest, and the votes needed for quorum
	Tie           bool     // half of the expected votes remain, so a tie breaker would decide
	NoDevice      []string // the remaining nodes that already get no vote from the quorum device
}

// Without forecasts the quorum after the lost nodes fail at the same time. Naming a node that is already offline changes nothing.
func (v Votes) Without(lost ...string) Outcome {
	o := Outcome{Needed: v.Majority}
	var fromDevice []int // the votes that each remaining node gets from the quorum device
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

	// The device keeps voting if its algorithm accepts the remaining nodes, and its server does not fail with a lost node.
	enoughNodes := !v.FiftyFifty || 2*left >= len(v.Of)
	if enoughNodes && !slices.Contains(lost, v.Server.Node) {
		o.Votes += slices.Min(fromDevice)
	}
	if v.TwoNode && left <= 2 {
		o.Needed = 1
	}

	// It is a tie if half of the expected votes remain. But corosync does not break the tie if the lost nodes could have quorum among
	// themselves. For that test, it compares the number of lost nodes, and not their votes, with the needed votes.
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

// UnsureWithout is for a forecast that the quorum survives the loss of these nodes. It returns why that forecast cannot be trusted, or ""
// if it can.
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

// AtRisk reports whether the cluster would lose quorum through the failure of one node, or of the quorum device.
func (v Votes) AtRisk() bool {
	for name := range v.Members {
		if !v.Without(name).Quorate {
			return true
		}
	}
	return !v.WithoutDevice().Without().Quorate
}
