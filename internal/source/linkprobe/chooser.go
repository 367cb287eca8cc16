package linkprobe

// A protocol is the way in which a peer link is measured.
type protocol int

const (
	undecided protocol = iota
	byUDP              // the peer's exporter answers
	byICMP             // the peer's kernel answers
)

func (p protocol) String() string { return [...]string{"none", "udp", "icmp"}[p] }

type outcome int

const (
	unsent   outcome = iota // this machine did not send it, or could not
	answered                // a valid reply arrived in time
	missed                  // no valid reply arrived in time
	refused                 // the peer is alive, but its port is closed
)

const (
	maxUndecided  = 3  // rounds with both protocols before ICMP is chosen
	retryUDPAfter = 10 // rounds with ICMP before the next UDP packet
	maxMissed     = 3  // UDP packets that were missed in a row, while ICMP was answered as often, before ICMP is chosen
)

// A chooser chooses the protocol for a peer link.
//
// It chooses before each round, and only the packet of this protocol counts. If it chose afterwards, the protocol that was
// answered, this would hide loss. Packets of the other protocol only influence later rounds.
type chooser struct {
	protocol protocol
	rounds   int // with this protocol

	hasKey    bool // UDP is possible
	icmpWorks bool // ICMP was answered once, so that no answer means loss and not a firewall

	missed, icmpAnswers int // UDP packets missed in a row, and answers to ICMP since the first of them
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

func (c *chooser) plan() plan {
	switch c.protocol {
	case byUDP:
		return plan{udp: true, icmp: c.missed > 0, counts: byUDP}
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
		if c.missed >= maxMissed && c.icmpAnswers >= maxMissed { // the exporter hangs, or a firewall blocks UDP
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
