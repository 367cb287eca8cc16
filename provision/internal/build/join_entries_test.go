package build

import (
	"math/rand"
	"strings"
	"testing"
	"testing/quick"
)

func TestOnlyEntriesThatTheClusterLacksAreLost(t *testing.T) {
	key := "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + strings.Repeat("B", 43)
	for _, tt := range []struct{ file, own, ofCluster, want string }{
		{"user.cfg", "user:root@pam:1:0:::a@example.com::\n", "user:root@pam:1:0:::a@example.com:::\n", ""},
		{"user.cfg", "user:root@pam:1:0:::a@example.com::\n", "", "e-mail address or other details of root@pam"},
		{"user.cfg", "group:ops:::\n\npool:web::::\n", "", "group ops, pool web"},
		{"datacenter.cfg", "#a\n#b\nkeyboard: de\nhttp_proxy: http://a:secret@proxy\n", "keyboard:de\n", "notes, http_proxy"},
		{"vzdump.cron", "# jobs\n\nPATH=\"/bin\"\n", "", ""},
		{"vzdump.cron", "0 2 * * * root vzdump --all 1\n", "", "/etc/pve/vzdump.cron"},
		{"priv/authorized_keys", key + " root@pve2\n", "", ""},
		{"priv/authorized_keys", key + " ann@laptop\n", key + " ann\n", ""},
		{"priv/authorized_keys", key + " ann@laptop\n", "", "ann@laptop"},
	} {
		parse := entryParser(tt.file, "pve2")
		if got := strings.Join(missingEntries(parse(tt.own), parse(tt.ofCluster)), ", "); got != tt.want {
			t.Errorf("%s with %q: %q, want %q", tt.file, tt.own, got, tt.want)
		}
	}
}

func TestNoEntryIsLostIfTheClusterHasMore(t *testing.T) {
	words := []string{"acl", "user", "root@pam", "vzdump", ":", ":", " ", "\t", "\n", "#", "\xff"}
	text := func(picks []byte) (s string) {
		for _, p := range picks {
			s += words[int(p)%len(words)]
		}
		return s
	}
	for _, file := range []string{"user.cfg", "datacenter.cfg", "jobs.cfg", "vzdump.cron", "priv/authorized_keys"} {
		parse := entryParser(file, "pve2")
		holds := func(own, more []byte) bool {
			return len(missingEntries(parse(text(own)), parse(text(more)+"\n\n"+text(own)))) == 0
		}
		if err := quick.Check(holds, &quick.Config{Rand: rand.New(rand.NewSource(1))}); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}
