package votequorum

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source/corosync/nodelist"
)

// A Status is the output of `pvecm status`, which runs corosync-quorumtool.
type Status struct {
	quorate                 bool
	expected, total, needed int
	members                 map[uint32]member
	memberVotes             int // the sum of the votes of the members, without the quorum device
	deviceVotes             int // the votes of the quorum device, even if it does not cast them for this node
}

type member struct {
	votes      int
	getsDevice bool
}

var (
	quorateLine   = regexp.MustCompile(`(?m)^Quorate: +(Yes|No) *$`)
	numberLine    = regexp.MustCompile(`(?m)^(Expected votes|Total votes|Quorum): +(\d{1,9})( |$)`)
	memberLine    = regexp.MustCompile(`(?m)^0x([0-9a-f]{8}) +(\d{1,9}) +(.*)$`)
	withheldVotes = regexp.MustCompile(`\(votes (\d{1,9})\)`)
)

// ParseQuorate reads from the output of `pvecm status` only whether the node has quorum.
func ParseQuorate(text string) (quorate, known bool) {
	m := quorateLine.FindStringSubmatch(text)
	return m != nil && m[1] == "Yes", m != nil
}

// ParseStatus reads the output of `pvecm status`. It fails if a value is missing or unreadable, or if the votes do not add up.
func ParseStatus(text string) (Status, error) {
	numbers := map[string]int{}
	for _, m := range numberLine.FindAllStringSubmatch(text, -1) {
		numbers[m[1]], _ = strconv.Atoi(m[2])
	}
	quorate, known := ParseQuorate(text)
	if !known || len(numbers) < 3 {
		return Status{}, errors.New("the state of the quorum or a number of votes is missing")
	}

	s := Status{
		quorate:  quorate,
		expected: numbers["Expected votes"],
		total:    numbers["Total votes"],
		needed:   numbers["Quorum"],
		members:  map[uint32]member{},
	}

	// Each line of the membership is "ID VOTES REST". The quorum device has the ID 0.
	sum := 0
	for _, m := range memberLine.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.ParseUint(m[1], 16, 32)
		votes, _ := strconv.Atoi(m[2])
		rest := m[3]
		sum += votes

		if id != 0 {
			// "A,V," means that the quorum device is alive and votes for this node.
			s.members[uint32(id)] = member{votes: votes, getsDevice: strings.Contains(rest, "A,V,")}
			s.memberVotes += votes
		} else if withheld := withheldVotes.FindStringSubmatch(rest); withheld != nil {
			// A device that does not vote is listed with 0 votes, and with its configured votes in brackets.
			s.deviceVotes, _ = strconv.Atoi(withheld[1])
		} else {
			s.deviceVotes = votes
		}
	}

	if sum != s.total {
		return Status{}, fmt.Errorf("the members have %d votes, but the total is %d", sum, s.total)
	}
	return s, nil
}

// Votes returns the input of a forecast. ring has the nodes of corosync.conf by name. Each member of corosync votes, also if it is
// offline in Proxmox VE.
func (s Status) Votes(settings Settings, ring map[string]nodelist.Node) Votes {
	v := Votes{
		Expected:   s.expected,
		Majority:   s.needed,
		QDevice:    settings.HasDevice(),
		Device:     s.total - s.memberVotes,
		FiftyFifty: settings.FiftyFifty(),
		KeepsVote:  settings.KeepsVote(),
		TwoNode:    settings.TwoNode(),
	}

	tieBreaker := settings.TieBreaker(slices.Collect(maps.Keys(s.members)))
	var nodes []Node
	for name, configured := range ring {
		n := Node{Name: name, Votes: int(configured.Votes)}
		if m, isMember := s.members[configured.ID]; isMember {
			n.Online = true
			n.Votes = m.votes
			if m.getsDevice {
				n.Device = s.deviceVotes
			}
			if s.quorate && configured.ID == tieBreaker {
				v.TieBreaker = name
			}
		}
		nodes = append(nodes, n)
	}
	v.SetNodes(nodes)
	return v
}
