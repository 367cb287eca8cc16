package textfile

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestEachEncodingGivesTheSameText(t *testing.T) {
	alphabet := []rune("ab #:\n\tüĀਊ語😀")
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		text := "x"
		for range random.IntN(12) {
			text += string(alphabet[random.IntN(len(alphabet))])
		}
		for name, data := range testkit.Encodings(text) {
			if got := Decode(data); got != text {
				t.Fatalf("%s: got %q, want %q", name, got, text)
			}
		}
	}
}

func TestAnyBytesGiveCleanText(t *testing.T) {
	pieces := []string{"\x00", "a", "\xff", "\xfe", "\r", "\n", "\u200b", "\u00a0", " ", "\xd8", "\x1a", "é"}
	random := rand.New(rand.NewPCG(3, 4))
	for range 5000 {
		var data []byte
		for range random.IntN(10) {
			data = append(data, pieces[random.IntN(len(pieces))]...)
		}
		got := Clean(data)
		if !utf8.ValidString(got) || strings.ContainsAny(got, "\r\u200b") || strings.Contains(got+"\n", "\u00a0\n") {
			t.Fatalf("%q gives %q", data, got)
		}
	}
}

func TestCleanRemovesOnlyWhatIsNoPartOfTheText(t *testing.T) {
	const text = "key: some value\n- me@example.com"
	for name, data := range testkit.Saved(text) {
		if got := Lines(data); !slices.Equal(got[:2], strings.Split(text, "\n")) || strings.Join(got[2:], "") != "" {
			t.Errorf("%s: %q", name, got)
		}
	}
	for _, text := range []string{"👨\u200d👩\u200d👧", "⚠\ufe0f", "می\u200cخواهم", "Mot de passe\u00a0: x", "spaces  \n"} {
		if got := Clean([]byte(text)); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

func TestCausesAreNamed(t *testing.T) {
	for data, want := range map[string]string{
		"B\xfcro":                    "not UTF-8",
		"\xff\xfea\x00b":             "not UTF-8",
		"\xff\xfe\x00\xd8a\x00":      "not UTF-8",
		"one\nt\x00w\x00o\x00":       "NUL byte",
		"\x1c\x20a\x00\x1d\x20":      "UTF-16", // “a” without a byte order mark
		"a\x1b[0m":                   "control character U+001B",
		"a\x1ab":                     "control character U+001A",
		"a\u00a0b":                   "non-breaking",
		"a“b":                        "curly quote",
		"a–b":                        "dash U+2013",
		"a＠b":                        "full-width",
		"ü\u200db":                   "invisible character U+200D",
		"jörg@example.com, \"x\"\ty": "",
	} {
		if got := Cause(Clean([]byte(data))); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", data, got, want)
		}
	}
}

func TestUnquote(t *testing.T) {
	for text, want := range map[string]string{
		`"a"`: "a", "'a'": "a", "`a`": "a", "“a”": "a", "„a“": "a", "«a»": "a", "‘a’": "a", `""`: "",
		`"`: `"`, `"a`: `"a`, `"a'`: `"a'`, `"a"="b"`: `"a"="b"`, "“a” “b”": "“a” “b”", "": "",
	} {
		if got := Unquote(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestSizeIsLimited(t *testing.T) {
	const limit = 1 << 20
	path := filepath.Join(t.TempDir(), "image.iso")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for size, fits := range map[int64]bool{limit: true, limit + 1: false, 3 << 30: false} {
		if err := f.Truncate(size); err != nil {
			t.Fatal(err)
		}
		if data, err := Read(path, limit); (err == nil) != fits || fits && len(data) != limit {
			t.Errorf("%d bytes: got %d, %v", size, len(data), err)
		}
	}
	if _, err := Read("/dev/zero", limit); err == nil || !strings.Contains(err.Error(), "/dev/zero: the file is larger than 1 MiB") {
		t.Errorf("an endless file: %v", err)
	}
}

func TestReloaderSeesChangesOfAFileAndKeepsAPipe(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	var file, pipe Reloader
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	_, _ = w.WriteString("piped")
	_ = w.Close()
	for _, text := range []string{"one", "two"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := file.Read(path); err != nil || string(got) != text {
			t.Errorf("got %q, %v, want %q", got, err, text)
		}
		if got, err := pipe.Read(fmt.Sprint("/dev/fd/", r.Fd())); err != nil || string(got) != "piped" {
			t.Errorf("the pipe: %q, %v", got, err)
		}
	}
}
