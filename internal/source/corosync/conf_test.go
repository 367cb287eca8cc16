package corosync

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestConfigOfProxmoxVE(t *testing.T) {
	got, err := ReadConfig("testdata/proxmox.conf")
	if err != nil {
		t.Fatal(err)
	}
	want := Config{
		Nodes: []ConfNode{
			{ID: 1, Name: "pve1", Votes: 1, Rings: map[int]string{0: "10.77.0.1", 1: "10.78.0.1"}},
			{ID: 2, Name: "pve2", Votes: 1, Rings: map[int]string{0: "10.77.0.2", 1: "10.78.0.2"}},
			{ID: 3, Name: "pve3", Votes: 1, Rings: map[int]string{0: "10.77.0.3", 1: "10.78.0.3"}},
		},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

// confNode returns the section of a node.
func confNode(id, more string) string {
	return "node {\n nodeid: " + id + "\n ring0_addr: 10.0.0." + id + "\n" + more + "}\n"
}

func TestConfigIsReadAsCorosyncDoes(t *testing.T) {
	two := "nodelist {\n" + confNode("1", "") + confNode("2", "quorum_votes: 3\n ring7_addr: fd00::2\n") + "}\n"
	for name, tc := range map[string]struct {
		text  string
		check func(nodes []ConfNode) bool
	}{
		"an empty file":                     {"", func(n []ConfNode) bool { return len(n) == 0 }},
		"a node's name is its address":      {two, func(n []ConfNode) bool { return n[0].Name == "10.0.0.1" }},
		"a node has one vote":               {two, func(n []ConfNode) bool { return n[0].Votes == 1 && n[1].Votes == 3 }},
		"an IPv6 address keeps its colons":  {two, func(n []ConfNode) bool { return n[1].Rings[7] == "fd00::2" && len(n[1].Rings) == 2 }},
		"the last value counts":             {"nodelist {\n" + confNode("1", "name: a\nname: b\n") + "}\n", func(n []ConfNode) bool { return n[0].Name == "b" }},
		"two nodelists are one":             {two + "nodelist {\n" + confNode("3", "") + "}\n", func(n []ConfNode) bool { return len(n) == 3 }},
		"comments, blanks and Windows ends": {"# x { y\r\n\r\n\tnodelist\t{\r\nnode: {\r\n nodeid : 1\r\n  name :  a b \r\n\t}\r\n}\r\n", func(n []ConfNode) bool { return n[0].Name == "a b" }},
		"other sections are ignored":        {"system {\n x: 1\n node {\n nodeid: 2\n }\n}\nnode {\n nodeid: 3\n}\n", func(n []ConfNode) bool { return len(n) == 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			if c := ParseConfig([]byte(tc.text), "corosync.conf"); !tc.check(c.Nodes) || len(c.Problems) > 0 {
				t.Errorf("%+v", c)
			}
		})
	}
}

func TestInvalidLinesAreIgnored(t *testing.T) {
	good := "nodelist {\n" + confNode("1", "") + confNode("2", "") + "}\n"
	for name, tc := range map[string]struct{ text, want string }{
		"no colon":              {good + "totem {\n version 2\n}\n", `12: expected a section, } or key: value, found "version 2"`},
		"not closed":            {good + "totem {\n version: 2\n", `11: section totem is not closed`},
		"closed twice":          {good + "totem {\n}\n}\n", `13: } without an open section`},
		"section without name":  {good + "{\n}\n", `11: a section has no name before {`},
		"text after brace":      {good + "totem { version: 2\n}\n", `11: text after {: "version: 2"; put it on its own line`},
		"votes are no number":   {good + "nodelist {\n" + confNode("3", "quorum_votes: many\n") + "}\n", `15: quorum_votes: "many" is not a whole number in the allowed range`},
		"node id is too large":  {good + "nodelist {\n node {\n nodeid: 4294967296\n name: x\n }\n}\n", `13: nodeid: "4294967296" is not a whole number in the allowed range`},
		"no node id":            {good + "nodelist {\n node {\n name: a\n ring0_addr: x\n }\n}\n", `12: node "a" has no valid nodeid: set a number above 0`},
		"node id is used twice": {good + "nodelist {\n" + confNode("1", "") + "}\n", `12: nodeid 1 of node "10.0.0.1" is used twice`},
	} {
		t.Run(name, func(t *testing.T) {
			c := ParseConfig([]byte(tc.text), "corosync.conf")
			if len(c.Problems) == 0 || c.Problems[0] != "corosync.conf:"+tc.want {
				t.Errorf("%v\nwant %s", c.Problems, tc.want)
			}
			if len(c.Nodes) < 2 || c.Nodes[0].Rings[0] != "10.0.0.1" || c.Nodes[1].Rings[0] != "10.0.0.2" {
				t.Errorf("nodes %+v", c.Nodes)
			}
		})
	}
}

func TestNodesNeedNeitherLink0NorName(t *testing.T) {
	const text = `
totem {
  transport: udpu
  interface {
    bindnetaddr: 10.9.1.0
  }
}
nodelist {
  node {
    ring1_addr: 10.9.1.1
    name: pve-a
    nodeid: 1
  }
  node {
    nodeid: 2
    ring3_addr: fd00::2
    ring1_addr: 10.9.1.2
  }
  node {
    nodeid: 4
  }
}
`
	c := ParseConfig([]byte(text), "corosync.conf")
	want := []ConfNode{
		{ID: 1, Name: "pve-a", Votes: 1, Rings: map[int]string{1: "10.9.1.1"}},
		{ID: 2, Name: "10.9.1.2", Votes: 1, Rings: map[int]string{1: "10.9.1.2", 3: "fd00::2"}},
		{ID: 4, Name: "4", Votes: 1, Rings: map[int]string{}},
	}
	if d := cmp.Diff(want, c.Nodes); d != "" || len(c.Problems) > 0 {
		t.Errorf("%v\n%s", c.Problems, d)
	}
}

func TestMissingConfig(t *testing.T) {
	if _, err := ReadConfig(filepath.Join(t.TempDir(), "corosync.conf")); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// FuzzParseConfig checks that each problem has a line number, and each node a unique ID and a name.
func FuzzParseConfig(f *testing.F) {
	real, err := os.ReadFile("testdata/proxmox.conf")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(real))
	f.Add("nodelist {\n" + confNode("1", "name: a\n") + "}\nquorum {\n device {\n model: net\n}\n}")
	f.Add("a {\n b: c {\n}\n}")
	f.Fuzz(func(t *testing.T, text string) {
		c := ParseConfig([]byte(text), "f")
		for _, p := range c.Problems {
			if !strings.HasPrefix(p, "f:") || strings.HasPrefix(p, "f:0") {
				t.Fatal(p)
			}
		}
		seen := map[uint32]bool{}
		for _, n := range c.Nodes {
			if n.ID == 0 || seen[n.ID] || n.Name == "" {
				t.Fatalf("%+v", n)
			}
			seen[n.ID] = true
		}
	})
}

func TestTheAddressOfANodeIsThatOfItsFirstLink(t *testing.T) {
	for want, rings := range map[string]map[int]string{
		"10.0.0.1":   {1: "10.0.1.1", 0: "10.0.0.1"},
		"10.0.1.1":   {0: "pve1", 1: "10.0.1.1"}, // a host name is no address
		"invalid IP": {0: "pve1"},
	} {
		if got := (ConfNode{Rings: rings}).Address().String(); got != want {
			t.Errorf("%v: %s, want %s", rings, got, want)
		}
	}
}
