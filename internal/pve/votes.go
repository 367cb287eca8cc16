package pve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/corosync/nodelist"
	"github.com/quorate/quorate/internal/source/corosync/votequorum"
)

// A ringRow is a node of corosync.conf. The API returns all its keys and sections.
type ringRow map[string]Text

// UnmarshalJSON reads only the keys that ReadRing uses, and refuses wrong values of them.
func (r *ringRow) UnmarshalJSON(text []byte) (err error) {
	*r, err = decodeTexts(text, func(key string) bool {
		isAddress := strings.HasPrefix(key, "ring") && strings.HasSuffix(key, "_addr")
		return isAddress || key == "name" || key == "nodeid" || key == "quorum_votes"
	})
	return err
}

// ReadRing reads the nodes of corosync.conf by name, with their IDs, votes and link addresses.
func ReadRing(ctx context.Context, api API) (map[string]nodelist.Node, error) {
	const path = "/cluster/config/nodes"
	rows, err := ReadStrict[[]ringRow](ctx, api, path)
	if err != nil {
		return nil, err
	}

	out := map[string]nodelist.Node{}
	for _, r := range rows {
		id, idErr := strconv.ParseUint(string(cmp.Or(r["nodeid"], "0")), 10, 32)
		votes, votesErr := strconv.ParseUint(string(cmp.Or(r["quorum_votes"], "1")), 10, 32)
		if err := cmp.Or(idErr, votesErr); err != nil {
			return nil, requestError("GET", path, fmt.Errorf("ID or votes of %s: %w", r["name"], err))
		}

		n := nodelist.Node{Name: string(r["name"]), ID: uint32(id), Votes: uint32(votes), Rings: map[int]string{}}
		for i := range 8 { // corosync has at most eight links
			if addr := r[fmt.Sprintf("ring%d_addr", i)]; addr != "" {
				n.Rings[i] = string(addr)
			}
		}
		out[n.Name] = n
	}
	return out, nil
}

// numberOr parses s as an integer. If s is not one, it returns the argument unset.
func numberOr(s string, unset int) int {
	if n, err := strconv.Atoi(s); err == nil {
		return n
	}
	return unset
}

// Totem is the section totem of corosync.conf. A missing value means the default of corosync.
type Totem struct {
	Token       Int                  `json:"token"` // in milliseconds, like Coefficient and Consensus
	Coefficient Int                  `json:"token_coefficient"`
	Consensus   Int                  `json:"consensus"`
	Links       map[string]TotemLink `json:"interface"` // by link number
}

// UnmarshalJSON refuses wrong values.
func (t *Totem) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, t) }

// MembershipTime returns how long corosync takes to form a new membership after it has lost a node, in a cluster of this many nodes. That
// is the token timeout plus the consensus timeout; see corosync.conf(5).
func (t Totem) MembershipTime(nodes int) time.Duration {
	value := func(v Int, otherwise int64) int64 {
		if v.Known {
			return v.V
		}
		return otherwise
	}

	const defaultToken, defaultCoefficient = 3000, 650 // milliseconds
	token := value(t.Token, defaultToken) + int64(max(0, nodes-2))*value(t.Coefficient, defaultCoefficient)
	consensus := value(t.Consensus, token*6/5) // the default is 1.2 times the token timeout
	return time.Duration(token+consensus) * time.Millisecond
}

// A TotemLink is a section interface within the section totem of corosync.conf.
type TotemLink struct {
	Priority Int `json:"knet_link_priority"`
}

// ReadTotem reads the section totem of corosync.conf.
func ReadTotem(ctx context.Context, api API) (Totem, error) {
	return Read[Totem](ctx, api, "/cluster/config/totem")
}

// ReadQDevice reads the output of corosync-qdevice-tool on a member. It is empty without a quorum device.
func ReadQDevice(ctx context.Context, api API) (Settings, error) {
	device, err := Read[Settings](ctx, api, "/cluster/config/qdevice")
	// A quorum device exists only if the reply has one of these fields.
	if cmp.Or(device["State"], device["Model"], device["Algorithm"], device["QNetd host"]) == "" {
		return Settings{}, err
	}
	return device, err
}

// Votes are the votes in corosync, with those of the quorum device.
type Votes = votequorum.Votes

// EstimateVotes counts the votes of the members m as corosync would. It assumes the settings that pvecm writes, because the API does not
// show others, such as two_node.
func EstimateVotes(ctx context.Context, api API, m Members) (Votes, error) {
	ring, err := ReadRing(ctx, api)
	if err != nil {
		return Votes{}, err
	}

	device, err := ReadQDevice(ctx, api)
	return VotesOf(m, ring, device, map[string]bool{m.Node: HasDeviceVote(device)}), err
}

// HasDeviceVote reports whether a node gets the vote of the quorum device. device is the result of ReadQDevice on that node.
func HasDeviceVote(device Settings) bool { return device["State"] == "Connected" }

// VotesOf is EstimateVotes for answers that were read already. device is that of any node that has a quorum device. getsVote has the nodes
// whose own answer is known. The others are assumed to get the vote if any of these does.
func VotesOf(m Members, ring map[string]nodelist.Node, device Settings, getsVote map[string]bool) Votes {
	v := Votes{Estimated: true, QDevice: len(device) > 0}
	if v.QDevice {
		// With the algorithm lms, pvecm gives the device as many votes as there are nodes, minus one. With ffsplit, it gives it one vote.
		votes := max(len(ring)-1, 1)
		if device["Algorithm"] != "LMS" {
			v.FiftyFifty = true
			votes = 1
		}
		v.Expected = votes
		if slices.Contains(slices.Collect(maps.Values(getsVote)), true) {
			v.Device = votes
		}
	}

	var nodes []votequorum.Node
	for name, n := range ring {
		_, online := m.Has(name)
		node := votequorum.Node{Name: name, Votes: int(n.Votes), Online: online, Device: v.Device}
		if gets, known := getsVote[name]; known && !gets {
			node.Device = 0
		}
		nodes = append(nodes, node)
		v.Expected += int(n.Votes)
	}
	v.SetNodes(nodes)
	v.Majority = v.Expected/2 + 1
	return v
}
