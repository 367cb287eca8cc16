package notify

import (
	"io/fs"
	"strings"
	"testing"
)

func TestTheLineOfATeamIsReadAndWrittenAgain(t *testing.T) {
	for line, want := range map[string]string{
		"tag:web a@example.com":                   "tag:web a@example.com",
		"\ufeffTAG:C++.Dev\t a@example.com\r":     "tag:c++.dev a@example.com",
		"pool:Shop/EU@lab ntfy://ntfy.sh/a":       "pool:Shop/EU@lab ntfy://ntfy.sh/a",
		"page tag:web a@example.com":              "page tag:web a@example.com",
		"tag:web Day a@example.com,b@example.com": "day tag:web a@example.com,b@example.com",
		"day a@example.com":                       "day a@example.com",
	} {
		all, err := ParseNotify(line)
		if err != nil || len(all) != 1 || all[0].Line() != want {
			t.Fatalf("%q gives %v, %v", line, all, err)
		}
		if again := ParseInstalled(string(Text(all))); !again[0].Same(all[0]) {
			t.Errorf("%q is read back as %v", line, again)
		}
		for _, part := range all[0].Split() {
			if part.Team != all[0].Team {
				t.Errorf("a part of %q loses its team", line)
			}
		}
	}
}

func TestAWrongLineOfATeamNamesTheRepairAndNoSecret(t *testing.T) {
	const secret = "ntfy://ntfy.sh/secret"
	for line, want := range map[string]string{
		"tag: web " + secret:                         "write one tag, a space",
		"tag:web,db " + secret:                       "write one tag, a space",
		"tag:we* " + secret:                          "write one tag, a space",
		"tag:web" + secret:                           "write one tag, a space",
		"pool:a|b " + secret:                         "write one pool, a space",
		"tag:web@ " + secret:                         "the name of a cluster",
		"tag:web pool:shop " + secret:                "one tag or one pool",
		"team:web " + secret:                         "tag:TAG or pool:POOL may stand before it",
		secret + " tag:web":                          "may stand before it",
		"tag:web":                                    "no address",
		"heartbeat tag:web https://a.example/secret": "belongs to no team",
	} {
		if _, err := ParseNotify(line); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: the error is %v, want one with %q", line, err, want)
		}
	}
}

func TestATeamCanBeAValueOfTheFlagUnlessItHasASecret(t *testing.T) {
	noFile := func(string) ([]byte, error) { return nil, fs.ErrNotExist }
	all, err := Addresses([]string{"tag:web@lab ntfy://ntfy.sh/a", "page pool:shop a@example.com"}, "", noFile)
	if err != nil || len(TeamsOf(all)) != 2 {
		t.Errorf("got %v, %v", all, err)
	}
	_, err = Addresses([]string{"tag:web discord://TOKEN@123"}, "", noFile)
	if err == nil || !strings.Contains(err.Error(), "an address of discord can contain a secret") {
		t.Errorf("the error is %v", err)
	}
}

func TestAPagerSendsNothingToATeam(t *testing.T) {
	all := WithoutTeams(ParseInstalled("a@example.com\ntag:web b@example.com"))
	if all[0].Problem() != "" || !strings.Contains(all[1].Problem(), "cannot send to a team") {
		t.Errorf("got %+v", all)
	}
}
