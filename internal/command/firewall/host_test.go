package firewall

import (
	"strings"
	"testing"
)

func TestTheRulesOfANodeComeFirst(t *testing.T) {
	const (
		open       = enabled + "policy_in: ACCEPT\n"
		noPing     = open + "[RULES]\nIN Ping(DROP)"
		ping       = "/firewall/rules --type in --action ACCEPT --enable 1 --macro Ping --source 10.0.0.1"
		dropsPing  = "[RULES]\nIN Ping(DROP)"
		allowsPing = "[RULES]\nIN Ping(ACCEPT)"
	)
	for _, tt := range []struct{ name, cluster, pve1, pve2, want string }{
		{"a node blocks", open, "", dropsPing, "pvesh create /nodes/pve2" + ping},
		{"a node blocks other traffic", open, "", "[RULES]\nIN DROP -p tcp -dport 25", ""},
		{"its firewall is off", open, "", "[OPTIONS]\nenable: 0\n" + dropsPing, ""},
		{"the firewall of the cluster is off", "", "", dropsPing, ""},
		{"both block", noPing, "", dropsPing, "pvesh create /cluster" + ping + "\npvesh create /nodes/pve2" + ping},
		{"one node accepts", noPing, allowsPing, "", "pvesh create /cluster" + ping},
		{"all nodes accept", noPing, allowsPing, allowsPing, ""},
	} {
		c := parseConfig(tt.cluster)
		c.hosts = []host{parseHost("pve1", tt.pve1), parseHost("pve2", tt.pve2)}
		if got := strings.Join(c.missing(peers{rings: []string{"10.0.0.1"}}, 9921), "\n"); got != tt.want {
			t.Errorf("%s:\n%s\nwant:\n%s", tt.name, got, tt.want)
		}
	}
}
