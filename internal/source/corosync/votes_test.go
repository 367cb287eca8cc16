package corosync

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/corosync/votequorum"
	"github.com/quorate/quorate/internal/test/lab"
)

// A quorumSetup is a cluster in which each loss of one or two nodes is tried. Its nodes have the IDs 1, 2, …
type quorumSetup struct {
	name      string
	votes     []int
	options   string // lines of the section quorum
	algorithm string // of the quorum device
	before    []int  // nodes that have failed earlier, one after the other
	noDevice  int    // a node on which corosync-qdevice has ended
	serverOn  int    // the node with which corosync-qnetd fails
	noServer  bool   // corosync-qnetd has ended unnoticed, so the forecast must be unknown
}

func quorumSetups() []quorumSetup {
	const (
		tie  = "auto_tie_breaker: 1\n"
		last = "last_man_standing: 1\nlast_man_standing_window: 200\n"
	)
	ones := func(n int) []int { return slices.Repeat([]int{1}, n) }
	return []quorumSetup{
		{name: "plain-2", votes: ones(2)},
		{name: "plain-3", votes: ones(3)},
		{name: "unequal", votes: []int{3, 1, 1, 0}},
		{name: "expected-votes", votes: ones(3), options: "expected_votes: 5\n"},
		{name: "two-node-2", votes: ones(2), options: "two_node: 1\n"},
		{name: "two-node-3", votes: ones(3), options: "two_node: 1\n"},
		{name: "tie-2", votes: ones(2), options: tie},
		{name: "tie-two-node", votes: ones(2), options: tie + "two_node: 1\n"},
		{name: "tie-4-highest", votes: ones(4), options: tie + "auto_tie_breaker_node: highest\n"},
		{name: "tie-4-list", votes: ones(4), options: tie + "auto_tie_breaker_node: 3 2\n"},
		{name: "tie-4-later", votes: ones(4), options: tie, before: []int{1}},
		{name: "tie-4-list-later", votes: ones(4), options: tie + "auto_tie_breaker_node: 3 2\n", before: []int{3}},
		{name: "tie-unequal", votes: []int{1, 2, 1}, options: tie},
		{name: "tie-3-later", votes: ones(3), options: tie, before: []int{3}},
		{name: "tie-3-wait", votes: ones(3), options: tie + "wait_for_all: 1\n"},
		{name: "tie-3-wait-later", votes: ones(3), options: tie + "wait_for_all: 1\n", before: []int{3}},
		{name: "last-man", votes: ones(4), options: last},
		{name: "last-man-later", votes: ones(4), options: last, before: []int{4}},
		{name: "last-man-tie-later", votes: ones(4), options: last + tie, before: []int{4, 1}},
		{name: "ffsplit-2", votes: ones(2), algorithm: "ffsplit"},
		{name: "ffsplit-3", votes: ones(3), algorithm: "ffsplit"},
		{name: "ffsplit-4", votes: ones(4), algorithm: "ffsplit"},
		{name: "ffsplit-4-later", votes: ones(4), algorithm: "ffsplit", before: []int{1}},
		{name: "ffsplit-not-on-1", votes: ones(2), algorithm: "ffsplit", noDevice: 1},
		{name: "ffsplit-not-on-2", votes: ones(2), algorithm: "ffsplit", noDevice: 2},
		{name: "lms-2", votes: ones(2), algorithm: "lms"},
		{name: "lms-3", votes: ones(3), algorithm: "lms"},
		{name: "lms-not-on-3", votes: ones(3), algorithm: "lms", noDevice: 3},
		{name: "last-man-unequal", votes: []int{2, 1, 1}, options: last},
		{name: "ffsplit-inside", votes: ones(2), algorithm: "ffsplit", serverOn: 2},
		{name: "lms-inside", votes: ones(3), algorithm: "lms", serverOn: 3},
		{name: "lms-wait-no-server", votes: ones(2), options: "wait_for_all: 1\n", algorithm: "lms", noServer: true},
	}
}

// without returns the nodes except some.
func (s quorumSetup) without(lost ...int) (nodes []int) {
	for i := range s.votes {
		if !slices.Contains(lost, i+1) {
			nodes = append(nodes, i+1)
		}
	}
	return nodes
}

// losses returns each loss of one or two nodes that leaves a node.
func (s quorumSetup) losses() (all [][]int) {
	nodes := s.without(s.before...)
	for i, a := range nodes {
		all = append(all, []int{a})
		for _, b := range nodes[i+1:] {
			if len(nodes) > 2 {
				all = append(all, []int{a, b})
			}
		}
	}
	return all
}

func (s quorumSetup) file() string { return filepath.Join("testdata", "losses", s.name+".json") }

// A lossRecord has what the tools of corosync showed before a loss, and the result of each loss.
type lossRecord struct {
	Status   string
	Settings string
	Results  map[string]string // by the IDs of the lost nodes
}

func lossResult(quorate bool, votes int) string {
	return fmt.Sprintf("quorate %t, votes %d", quorate, votes)
}

func (s quorumSetup) parse(r lossRecord) (votequorum.Votes, error) {
	ring := map[string]ConfNode{}
	for i, votes := range s.votes {
		ring[lab.NodeName(i+1)] = ConfNode{ID: uint32(i + 1), Votes: uint32(votes)}
	}
	status, err := votequorum.ParseStatus(r.Status)
	return status.Votes(votequorum.ParseSettings(r.Settings), ring), err
}

func (s quorumSetup) wantForecast(t *testing.T, v votequorum.Votes, lost []int, want string) {
	t.Helper()
	if s.serverOn != 0 {
		v.Server.Node = lab.NodeName(s.serverOn)
	}
	var names []string
	for _, id := range lost {
		names = append(names, lab.NodeName(id))
	}
	if unsure := v.UnsureWithout(names...); (unsure != "") != s.noServer {
		t.Errorf("without %v: the doubt is %q, corosync has %q", names, unsure, want)
	} else if unsure != "" {
		return
	}
	o := v.Without(names...)
	if got := lossResult(o.Quorate, o.Votes); got != want {
		t.Errorf("without %v: the forecast is %q, corosync has %q; before: %+v", names, got, want, v)
	}
}

func (s quorumSetup) recorded(t *testing.T) (r lossRecord, v votequorum.Votes) {
	t.Helper()
	text, err := os.ReadFile(s.file())
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err == nil {
		v, err = s.parse(r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r, v
}

// TestLabForecastEqualsCorosync makes the recordings.
func TestForecastEqualsRecordedCorosync(t *testing.T) {
	for _, s := range quorumSetups() {
		t.Run(s.name, func(t *testing.T) {
			r, votes := s.recorded(t)
			for _, lost := range s.losses() {
				s.wantForecast(t, votes, lost, r.Results[fmt.Sprint(lost)])
			}
		})
	}
}

func TestWrongWordInTheStatusNeverPromisesQuorum(t *testing.T) {
	for _, s := range quorumSetups() {
		r, right := s.recorded(t)
		words := strings.Split(strings.ReplaceAll(r.Status, "\n", " \n "), " ")
		for i, word := range words {
			if strings.TrimSpace(word) == "" {
				continue
			}
			for _, wrong := range []string{"", "x", "-1", "18446744054835569093"} {
				changed := slices.Concat(words[:i], []string{wrong}, words[i+1:])
				r.Status = strings.ReplaceAll(strings.Join(changed, " "), " \n ", "\n")
				got, err := s.parse(r)
				if err != nil || reflect.DeepEqual(got, right) {
					continue
				}
				for node := range right.Members {
					if got.Without(node).Quorate && !right.Without(node).Quorate {
						t.Errorf("%s: with %q for %q, the loss of %s is tolerated", s.name, wrong, word, node)
					}
				}
			}
		}
	}
}
