package connect

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestFlagsAreReadHoweverTheyWereWrittenAndSaved(t *testing.T) {
	w := newWorld(t)
	const text = "# URLs\n--pve.url=a\n  --pve.url b \\\n--pve.url\nc\n--pve.url=\"d\" # the fourth\n--pve.skip-smart\n--pve.token-file = token\n"
	for name, data := range testkit.Encodings(text) {
		f := w.flagsOf(string(data))
		if got := f.values(flagURL); !slices.Equal(got, []string{"a", "b", "c", "d"}) || f.value(flagToken) != "token" {
			t.Errorf("%s: the URLs are %q, and the token is in %q", name, got, f.value(flagToken))
		}
	}
}

func TestWritingTheBlockTwiceGivesTheSameFileAndKeepsTheFlagsOfTheUser(t *testing.T) {
	w := newWorld(t)
	w.write("/etc/skip-smart", "--pve.skip-smart\n", 0o644)
	lines := []string{"", "@/etc/skip-smart", "# a comment", "--pve.url=a", "--pve.url\nb", "--pve.skip-smart", "--pve.ca-file\nca", "--web.listen-address :1", blockBegin, blockEnd}
	block := []flagLine{{text: "# pve1"}, newFlagLine(flagURL, "c"), newFlagLine(flagListen, ":2")}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		text := ""
		for range random.IntN(8) {
			text += lines[random.IntN(len(lines))] + "\n"
		}

		once := w.flagsOf(text).withBlock(block).text()
		f := w.flagsOf(string(once))
		isKept := strings.Contains(text, "skip-smart") == (f.values("--pve.skip-smart") != nil)
		if string(f.withBlock(block).text()) != string(once) || !isKept || !slices.Equal(f.values(flagListen), []string{":2"}) {
			t.Fatalf("from\n%s\ncame\n%s", text, once)
		}
	}
}

// appendFlags adds lines at the end of the flags of the first instance.
func (w *world) appendFlags(lines string) {
	w.write("/etc/quorate/pve/flags", w.read("/etc/quorate/pve/flags")+lines, 0o600)
}

func TestAnIncludedFileOfFlagsStaysAndCounts(t *testing.T) {
	w := newWorld(t)
	w.installByHand()
	w.write("/etc/quorate/common", "--pve.url="+w.host(3)+"\n", 0o644)
	w.appendFlags("@/etc/quorate/common\n")

	if plan := w.connect(w.host(1)); strings.Contains(plan, "+ --pve.url") || strings.Contains(plan, "@/etc") {
		t.Errorf("the plan is:\n%s", plan)
	}
	wantText(t, w.read("/etc/quorate/pve/flags"), "\n@/etc/quorate/common\n")
	w.wantWorking("pve", 3)
}

func TestAnIncludedFlagThatTheCommandSetsIsRefused(t *testing.T) {
	w := newWorld(t)
	w.installByHand()
	w.write("/etc/quorate/common", "--pve.skip-smart\n--web.listen-address=:1\n", 0o644)
	w.appendFlags("@/etc/quorate/common\n")

	advice.Follow(t, "move that flag into", w.attempt(w.newRun(w.host(1)), (*Run).Connect), func(r advice.Reason) {
		r.Names("--web.listen-address")
		w.write("/etc/quorate/common", "--pve.skip-smart\n", 0o644)
		w.appendFlags("--web.listen-address=:1\n")
	})
}

func TestAMistakeInTheFlagsStopsASetupAndNoRemoval(t *testing.T) {
	w := newWorld(t)
	empty := w.files("/")
	w.connect(w.host(1))
	w.write("/etc/quorate/pve/flags", "# mine\n--pve.skip-smrt\n"+w.read("/etc/quorate/pve/flags"), 0o600)
	files := w.files("/")

	_, err := w.try(w.newRun(""), (*Run).Connect)
	wantText(t, fmt.Sprint(err), "/etc/quorate/pve/flags:2: ", "--pve.skip-smart")
	wantSameFiles(t, w.files("/"), files)

	w.remove("")
	wantSameFiles(t, w.files("/"), empty)
}

func TestTheURLsOfTheExampleStayIfTheyWorkOrWereEdited(t *testing.T) {
	w := newWorld(t)
	w.makeInstall()
	text := w.read("/etc/quorate/pve/flags")
	ownURLs := func(text string, nodeAt map[string]string) int {
		return len(valuesOf(w.flagsOf(text).withoutExampleURLs(nodeAt).own, flagURL))
	}

	nodeAt := map[string]string{"https://pve1:8006": "pve1", "https://pve2:8006": "pve2"}
	unedited := ownURLs(text, nodeAt)
	edited := ownURLs(strings.Replace(text, "pve3", "mine", 1), nodeAt)
	nodeAt["https://pve3:8006"] = "pve3"
	if working := ownURLs(text, nodeAt); unedited != 0 || edited != 3 || working != 3 {
		t.Errorf("the user has %d URLs of the example, %d of an edited one, and %d of one that works", unedited, edited, working)
	}
}
