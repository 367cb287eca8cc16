package lab

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Quorum is the output of corosync-quorumtool on a node.
type Quorum struct {
	Quorate     bool
	RingID      string // "1.1a": leader and sequence
	Expected    int    // votes
	Highest     int    // highest expected votes of all members
	Total       int    // votes present
	Needed      int    // votes for quorum
	Flags       []string
	Members     []int // node ids, sorted
	QdeviceVote int   // votes of the QDevice
}

// Quorum fails if corosync does not run or does not answer.
func (l *Lab) Quorum(ctx context.Context, node int) (Quorum, error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	out, err := l.Run(ctx, node, "corosync-quorumtool", "-s", "-i")
	q, parseErr := parseQuorum(out)
	if parseErr == nil { // without quorum, the exit status is 2
		return q, nil
	}
	if err == nil {
		err = fmt.Errorf("%s: corosync-quorumtool: %w", NodeName(node), parseErr)
	}
	return Quorum{}, err
}

var (
	quorumField  = regexp.MustCompile(`(?m)^([A-Z][A-Za-z ]*):[ \t]*(.*?)[ \t]*$`)
	quorumMember = regexp.MustCompile(`(?m)^ +(\d+) +(\d+)(?: +(\S.*))?$`)
)

func parseQuorum(text string) (q Quorum, err error) {
	fields := map[string]string{}
	for _, m := range quorumField.FindAllStringSubmatch(text, -1) {
		fields[m[1]] = m[2]
	}
	if fields["Quorate"] == "" {
		return q, errors.New("no field Quorate")
	}
	q.Quorate, q.RingID, q.Flags = fields["Quorate"] == "Yes", fields["Ring ID"], strings.Fields(fields["Flags"])
	for name, value := range map[string]*int{"Expected votes": &q.Expected, "Highest expected": &q.Highest, "Total votes": &q.Total, "Quorum": &q.Needed} {
		number, _, _ := strings.Cut(fields[name], " ") // "2 Activity blocked"
		if *value, err = strconv.Atoi(number); err != nil {
			return q, fmt.Errorf("%s: %w", name, err)
		}
	}
	_, table, _ := strings.Cut(text, "Membership information")
	for _, m := range quorumMember.FindAllStringSubmatch(table, -1) {
		row := numbers(m[1:3])
		switch {
		case len(row) != 2:
			return q, fmt.Errorf("member %q", m[0])
		case row[0] == 0: // the QDevice
			q.QdeviceVote = row[1]
		default:
			q.Members = append(q.Members, row[0])
		}
	}
	slices.Sort(q.Members)
	return q, nil
}

// KnetLink is a link to another node.
type KnetLink struct{ Peer, Link int }

// Links returns which links of a node are connected.
func (l *Lab) Links(ctx context.Context, node int) (map[KnetLink]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	out, err := l.Run(ctx, node, "corosync-cmapctl", "-m", "stats", "stats.knet.")
	return parseLinks(out), err
}

var linkConnected = regexp.MustCompile(`(?m)^stats\.knet\.node(\d+)\.link(\d+)\.connected \(u8\) = ([01])$`)

func parseLinks(text string) map[KnetLink]bool {
	links := map[KnetLink]bool{}
	for _, m := range linkConnected.FindAllStringSubmatch(text, -1) {
		if n := numbers(m[1:3]); len(n) == 2 {
			links[KnetLink{Peer: n[0], Link: n[1]}] = m[3] == "1"
		}
	}
	return links
}

// sinceToken returns how long a node has waited for the token, as its corosync reports it.
func (l *Lab) sinceToken(ctx context.Context, node int) (time.Duration, error) {
	const key = "stats.srp.time_since_token_last_received"
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()
	out, err := l.Run(ctx, node, "corosync-cmapctl", "-m", "stats", "-g", key)
	if err != nil {
		return 0, err
	}

	var millis uint64
	if _, err := fmt.Sscanf(out, key+" (u64) = %d", &millis); err != nil {
		return 0, fmt.Errorf("%s: corosync-cmapctl printed %q: %w", NodeName(node), out, err)
	}
	// Before corosync 3.1.9, only the low 32 bits are right.
	return time.Duration(uint32(millis)) * time.Millisecond, nil
}

func (l *Lab) corosyncStatus(ctx context.Context, node int) string {
	pid := l.Pid(node, corosyncName)
	if pid == 0 {
		return "corosync does not run"
	}
	q, err := l.Quorum(ctx, node)
	if err != nil {
		return fmt.Sprintf("corosync %d  does not answer: %s", pid, strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	quorate := "NOT quorate"
	if q.Quorate {
		quorate = "quorate"
	}
	return fmt.Sprintf("corosync %d  %s  votes %d of %d  members %s  ring %s", pid, quorate, q.Total, q.Expected,
		strings.Trim(strings.ReplaceAll(fmt.Sprint(q.Members), " ", ","), "[]"), q.RingID)
}
