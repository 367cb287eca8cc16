package store

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

// membersOf reads "NAME: NODE NODE".
func membersOf(text string) pve.Members {
	name, nodes, _ := strings.Cut(text, ":")
	members := pve.Members{Name: name}
	for _, node := range strings.Fields(nodes) {
		members.Nodes = append(members.Nodes, pve.Member{Name: node})
	}
	return members
}

func TestAStateIsOfAClusterWithItsNameAndOneOfItsNodes(t *testing.T) {
	for _, tt := range []struct {
		name    string
		history []string
		matches bool // the last one
	}{
		{"the first", []string{"pve: a b"}, true},
		{"another name", []string{"pve: a b", "lab: a b"}, false},
		{"the same name with other nodes", []string{"pve: a b", "pve: c d"}, false},
		{"each node is replaced in turn", []string{"pve: a b", "pve: b c", "pve: c d"}, true},
		{"a standalone node creates a cluster", []string{": a", "pve: a b"}, true},
		{"another standalone node", []string{": a", ": b"}, false},
		{"a removed node has answered in between", []string{"pve: a b c", ": c", "pve: a b"}, true},
		{"a removed node does not erase the name", []string{"pve: a b c", ": c", "lab: a b"}, false},
	} {
		s := mustOpen(t, "")
		matches := false
		for _, members := range tt.history {
			matches = s.SetCluster(membersOf(members))
			s = mustOpen(t, textOf(t, s))
		}
		if matches != tt.matches {
			t.Errorf("%s: matches is %t", tt.name, matches)
		}
	}
}
