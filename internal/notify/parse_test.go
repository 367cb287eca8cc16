package notify

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestAFileWithoutAnAddressIsRefused(t *testing.T) {
	for _, text := range []string{"", "\n\n", "\ufeff", "# me@example.com\n"} {
		all, err := Addresses([]string{"you@example.com", "list"}, "", func(string) ([]byte, error) { return []byte(text), nil })
		if err == nil || !strings.Contains(err.Error(), "list contains no address") {
			t.Errorf("%q: %v, %v", text, all, err)
		}
	}
}

func TestAllLineEndsGiveTheSameAddresses(t *testing.T) {
	lines := []string{"# a comment", "", "  me@example.com", "page ntfy://ntfy.sh/home\t", "heartbeat https://example.com/ping"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var clean, saved strings.Builder
		for range random.IntN(6) {
			line := lines[random.IntN(len(lines))]
			clean.WriteString(line + "\n")
			saved.WriteString(line + []string{"\n", "\r\n", "\r"}[random.IntN(3)])
		}
		want := ParseInstalled(clean.String())
		got, err := ParseNotify(saved.String())
		if err != nil || string(Text(got)) != string(Text(want)) {
			t.Fatalf("%q: %v, %v, want %v", saved.String(), got, err, want)
		}
	}
}

func TestStoredMailOfTheFirstReleaseBecomesAnAddress(t *testing.T) {
	const own = "smtp://127.0.0.1:25/?auth=None&encryption=None&from=pve%40example.com&starttls=No&to=me%40example.com"
	for stored, want := range map[string]string{
		"smtp://127.0.0.1:25/?auth=None&encryption=None&from=quorate%40pve1&starttls=No&to=me%40example.com":  "me@example.com",
		"smtp://127.0.0.1:25/?auth=None&encryption=None&from=quorate%40pve1&starttls=No&to=a%40b.c%2Cd%40e.f": "a@b.c,d@e.f",
		own: own,
	} {
		if got := ParseInstalled("day " + stored)[0].Upgraded(); got != (Address{For: pager.DayReceiver, URL: want}) {
			t.Errorf("%s: got %v, want %s", stored, got, want)
		}
	}
}

func TestAddressesAreReadHoweverTheyWereSaved(t *testing.T) {
	const clean = "me@example.com\npage ntfy://ntfy.sh/home\nheartbeat https://example.com/ping"
	all := testkit.Saved(clean)
	for _, text := range []string{
		"“me@example.com”\npage \"ntfy://ntfy.sh/home\"\n'heartbeat https://example.com/ping'",
		"me@example.com. # my phone\nPage\u00a0ntfy://ntfy.sh/home\t# night\nheartbeat `https://example.com/ping`",
	} {
		all[text] = []byte(text)
	}
	for name, data := range all {
		got, err := ParseNotify(string(data))
		if text := string(Text(got)); err != nil || text != pager.FileHeader+clean+"\n" {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
	const titled = "ntfy://ntfy.sh/home?title=“Büro”–👨\u200d💻"
	if got, err := ParseNotify(titled); err != nil || got[0].URL != titled {
		t.Errorf("an option with text: %v, %v", got, err)
	}
}

func TestOddCharactersInAnAddressAreNamed(t *testing.T) {
	for line, cause := range map[string]string{
		"“me@example.com":         "curly quote",
		"j\xf6rg@example.com":     "not UTF-8",
		"\x93me@example.com\x94":  "not UTF-8",
		"ntfy://ntfy.sh/my–topic": "dash U+2013",
		"m\x00e\x00@\x00x\x00":    "NUL byte",
		"me@example.com\x1b[0m":   "control character",
		"´me@example.com´":        "U+00B4",
		"「me@example.com」":        "U+300C",
		"me@example.com。":         "U+3002",
		"ntfy://ntfy.sh/home\"":   "quote without its partner",
		"`me@example.com":         "quote without its partner",
		"```":                     "Markdown",
	} {
		text := "you@example.com\n" + line
		if _, err := ParseNotify(text); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") || !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: got %v, want %s", line, err, cause)
		}
		if all := ParseInstalled(text); len(all) != 2 || all[0].Problem() != "" || all[1].Problem() == "" {
			t.Errorf("%q: installed as %v", line, all)
		}
	}
}

func TestNamesInAnAddressKeepTheirCharacters(t *testing.T) {
	for _, line := range []string{
		"jörg@bücher.example", "o'brien@example.com",
		"zulip://bot%40example.com:key@zulip.example.com?stream=Ops–Alerts&topic=«pve»",
		"pushover://shoutrrr:token@user?devices=Jörg’s",
	} {
		if got := ParseInstalled(line); got[0].Problem() != "" || got[0].URL != line {
			t.Errorf("%s: %s", line, got[0].Problem())
		}
	}
}

func TestAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"ntfy://ntfy.sh/home":                                                         "",
		"# nothing\n\nme@example.com":                                                 "",
		"\ufeff# with the mark of Windows\r\nme@example.com\r\n":                      "",
		"telegram://110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw@telegram?chats=1234": "",
		"discord://tokentoken@123456789":                                              "",
		"gotify://gotify.example/AzyoeNS.D4iJLVa":                                     "",
		"page generic+https://example.com/hook":                                       "",
		"https://example.com/secret99":                                                "line 1: for a webhook, write generic+https://",
		"https://hooks.slack.com/services/secret99/secret88":                          "line 1: write the address of slack as slack://hook:",
		"ntfy://ntfy.sh/home\nnever ntfy://x/y":                                       "line 2: write one address in a line",
		"nonsense://secret99/secret88":                                                "line 1: nonsense: ",
		"heartbeat secret99":                                                          "line 1: the heartbeat needs a URL",
		"smtp://me:secret99#x@mail.example.com:587/?from=a@b.c&to=a@b.c":              "line 1: smtp: a password or token has a character with a special meaning in URLs: write %23 for #",
		"smtp://me:secret99/x@mail.example.com:587/?from=a@b.c&to=a@b.c":              "line 1: smtp: a password or token has",
		"telegramm://110201543:secret99@telegram?chats=1":                             "line 1: telegramm: unknown service (expected: an address of discord, gotify, matrix",
		"matrix://me@matrix.example.com":                                              "line 1: matrix: the host, the password or the access token is missing (expected: matrix://USER:PASSWORD@",
		"telegram://secret99@telegram":                                                "line 1: telegram: ",
	} {
		_, err := ParseNotify(text)
		switch {
		case want == "" && err != nil:
			t.Errorf("%q: %v", text, err)
		case want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)):
			t.Errorf("%q: %v, want %s", text, err, want)
		case err != nil && (strings.Contains(err.Error(), "secret99") || strings.Contains(err.Error(), "secret88")):
			t.Errorf("%q: the error tells the secret: %v", text, err)
		}
	}
}

// Every form that the documentation shows is one that is accepted.
func TestAddressesOfTheDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../docs/guides/addresses.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "# notify.txt\n")
	text, _, _ = strings.Cut(text, "```")
	if strings.Count(text, "://") < 8 {
		t.Fatalf("no example found: %q", text)
	}
	for line := range strings.Lines(text) {
		if _, err := ParseNotify(line); err != nil {
			t.Errorf("%q: %v", line, err)
		}
		kind, _, _ := strings.Cut(line, ":")
		if expected := exampleAddress(kind); strings.Contains(expected, "://") && strings.TrimSpace(line) != expected {
			t.Errorf("errors say %q, the page %q", expected, line)
		}
	}
}

func TestAPasswordThatWouldBeMisreadIsRefused(t *testing.T) {
	for password, want := range map[string]string{"secret99%b1": "write %25 for %", "secret99ä": "write %C3%A4", "secret99^": "write %5E"} {
		_, err := ParseNotify("ntfy://me:" + password + "@ntfy.example/topic")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret99") {
			t.Errorf("%s: %v", password, err)
		}
	}
}
