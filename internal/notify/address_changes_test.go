package notify

import (
	"strings"
	"testing"
)

func TestEachRecipientThatGoesIsNamedWithoutItsSecret(t *testing.T) {
	const line1 = ", line 1 of /etc/quorate-pager/notify"
	const telegram = "telegram://123456789:SECRET@telegram?preview=No&chats="
	for _, c := range []struct{ installed, next, want string }{
		{"a@example.com\nb@example.com", "b@example.com,a@example.com", ""},
		{"a@example.com,b@example.com", "b@example.com", "removes the address a@example.com"},
		{"a@example.com", "page a@example.com", "stops the warnings to a@example.com"},
		{"a@example.com", "day a@example.com", "stops the critical alerts to a@example.com"},
		{"a@example.com", "day a@example.com\npage a@example.com", ""},
		{"page a@example.com", "a@example.com", ""},
		{"smtp://127.0.0.1:25/?auth=None&encryption=None&from=quorate%40pve1&starttls=No&to=a%40example.com", "a@example.com", ""},
		{telegram + "11,22", telegram + "22", "removes the address telegram for 11" + line1},
		{"heartbeat https://hc-ping.com/SECRET", "heartbeat https://hc-ping.com/new", "removes the heartbeat https at hc-ping.com" + line1},
		{"ntfy://ntfy.sh/SECRET", "ntfy://ntfy.sh/new", "removes the address ntfy at ntfy.sh" + line1},
		{"generic+https://SECRET.m.example.net/SECRET?key=SECRET", "", "removes the address generic+https at *.example.net" + line1},
		{"pushover://shoutrrr:SECRET@SECRET", "", "removes the address pushover" + line1},
		{"smtp://me:SECRET@10.0.0.9:587/?from=a@example.com&to=b@example.com", "", "removes the address smtp at 10.0.0.9 for b@example.com" + line1},
		{"SECRET@ x", "", "removes the address that is not valid" + line1},
		{"# text\n\nntfy://ntfy.sh/SECRET", "", "removes the address ntfy at ntfy.sh, line 3 of /etc/quorate-pager/notify"},
	} {
		next, err := ParseNotify(c.next)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Removals(c.installed, next), "; "); got != c.want {
			t.Errorf("from %q to %q:\n got %q\nwant %q", c.installed, c.next, got, c.want)
		}
	}
}
