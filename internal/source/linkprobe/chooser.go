package linkprobe

// A protocol is the way in which a peer link is measured.
type protocol int

const (
	undecided protocol = iota
	byUDP              // the peer's exporter answers
	byICMP             // the peer's kernel answers
)

func (p protocol) String() string { return [...]string{"none", "udp", "icmp"}[p] }

// An outcome is the result of one probe.
type outcome int

const (
	unsent   outcome = iota // the probe was not sent, or this machine had an error
	answered                // a valid reply arrived in time
	missed                  // no valid reply arrived in time
	refused                 // the peer is alive, but its port is closed
)

const (
	maxUndecided  = 3  // rounds that try both protocols at the start, before ICMP is chosen
	retryUDPAfter = 10 // while ICMP is used, UDP is tried again once in this many rounds
	maxMissed     = 3  // ICMP replaces UDP after this many UDP losses in a row, if ICMP got this many answers meanwhile
)

// A chooser chooses whether a peer link is measured with UDP or with ICMP.
//
// The protocol is chosen before each round, and only the packet of that protocol counts as answered or lost. If an answer to either
// protocol counted, packet loss would be hidden. A packet of the other protocol only influences the choice for later rounds.
type chooser struct {
	protocol protocol
	rounds   int // the number of rounds since this protocol was chosen

	hasKey    bool // there is a key for UDP probes; without it, only ICMP is possible
	icmpWorks bool // ICMP was answered at least once, so a missing answer means loss and not a firewall

	missed, icmpAnswers int // the UDP probes lost in a row, and the ICMP answers since the first of them
}

func newChooser(hasKey bool) *chooser {
	c := &chooser{hasKey: hasKey}
	if !hasKey {
		c.choose(byICMP)
	}
	return c
}

// A plan says which packets a round sends, and which of them counts.
type plan struct {
	udp, icmp bool
	counts    protocol
}

// plan returns the plan for the next round.
func (c *chooser) plan() plan {
	switch c.protocol {
	case byUDP:
		return plan{udp: true, icmp: c.missed > 0, counts: byUDP} // after a UDP loss, ICMP shows whether only UDP is affected
	case byICMP:
		isUDPRetryDue := c.rounds%retryUDPAfter == retryUDPAfter-1
		p := plan{icmp: true, udp: c.hasKey && isUDPRetryDue}
		if c.icmpWorks {
			p.counts = byICMP
		}
		return p
	}
	return plan{udp: true, icmp: true}
}

// update takes the outcomes of a round, and changes the protocol if necessary. It prefers UDP whenever UDP is answered.
func (c *chooser) update(udp, icmp outcome) {
	c.rounds++
	if icmp == answered {
		c.icmpWorks = true
	}

	switch {
	case udp == answered && c.protocol != byUDP:
		c.choose(byUDP)
	case udp == answered:
		c.missed, c.icmpAnswers = 0, 0
	case udp == refused && c.protocol != byICMP:
		c.choose(byICMP)
	case c.protocol == byUDP:
		if udp == missed {
			c.missed++
		}
		if icmp == answered {
			c.icmpAnswers++
		}
		// If ICMP works but UDP does not, the peer's exporter hangs, or a firewall blocks UDP.
		if c.missed >= maxMissed && c.icmpAnswers >= maxMissed {
			c.choose(byICMP)
		}
	case c.protocol == undecided && c.rounds >= maxUndecided:
		c.choose(byICMP)
	}
}

func (c *chooser) choose(p protocol) {
	c.protocol = p
	c.rounds = 0
	c.missed = 0
	c.icmpAnswers = 0
}
