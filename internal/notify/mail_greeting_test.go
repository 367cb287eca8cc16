package notify

import (
	"math/rand"
	"strings"
	"testing"
	"testing/quick"
)

func TestMailGreetsWithTheFullNameOfTheNode(t *testing.T) {
	const hosts = "127.0.0.1 localhost.localdomain localhost\n192.0.2.10 pve10.example.com pve10\n192.0.2.1\tpve1.example.com pve1\n"
	server, mails := mailServer(t)
	for _, c := range []struct{ host, options, want string }{
		{"pve1", "", "pve1.example.com"},
		{"pve1.example.org", "", "pve1.example.org"},
		{"pve2", "", "[127.0.0.1]"},
		{"pve1", "&clienthost=auto", "pve1.example.com"},
		{"pve1", "&clienthost=out.example.com", "out.example.com"},
	} {
		to := Address{URL: "smtp://" + server + "/?from=a@example.com&to=b@example.com" + c.options}
		if err := (&Sender{FullName: FullName(c.host, hosts)}).Send(t.Context(), to, Notification{}); err != nil {
			t.Fatal(err)
		}
		if got := (<-mails).Client; got != c.want {
			t.Errorf("%s%s: EHLO %s, want %s", c.host, c.options, got, c.want)
		}
	}
}

func TestNoCommentChangesTheFullName(t *testing.T) {
	isIgnored := func(text string) bool {
		comment := "#" + strings.ReplaceAll(text, "\n", "") + " pve1.old.example\n"
		return FullName("pve1", comment+"192.0.2.1 pve1.example.com"+comment) == "pve1.example.com"
	}
	if err := quick.Check(isIgnored, &quick.Config{Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Error(err)
	}
}
