package connect

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestFlagsAreReadHoweverTheyWereWrittenAndSaved(t *testing.T) {
	const text = "# URLs\n--pve.url=a\n  --pve.url b \\\n--pve.url\nc\n--pve.url=\"d\" # the fourth\n--pve.skip-smart\n--pve.token-file = token\n"
	for name, data := range testkit.Encodings(text) {
		f := parseFlags(data)
		if got := f.values(flagURL); !slices.Equal(got, []string{"a", "b", "c", "d"}) || f.value(flagToken) != "token" {
			t.Errorf("%s: the URLs are %q, and the token is in %q", name, got, f.value(flagToken))
		}
	}
}

func TestWritingTheBlockTwiceGivesTheSameFileAndKeepsTheFlagsOfTheUser(t *testing.T) {
	lines := []string{"", "# a comment", "--pve.url=a", "--pve.url\nb", "--pve.skip-smart", "--pve.ca-file\nca", "--web.listen-address :1", blockBegin, blockEnd}
	block := []flagLine{{text: "# pve1"}, newFlagLine(flagURL, "c"), newFlagLine(flagListen, ":2")}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		text := ""
		for range random.IntN(8) {
			text += lines[random.IntN(len(lines))] + "\n"
		}

		once := parseFlags([]byte(text)).withBlock(block).text()
		f := parseFlags(once)
		isKept := strings.Contains(text, "skip-smart") == (f.values("--pve.skip-smart") != nil)
		if string(f.withBlock(block).text()) != string(once) || !isKept || !slices.Equal(f.values(flagListen), []string{":2"}) {
			t.Fatalf("from\n%s\ncame\n%s", text, once)
		}
	}
}
