package yamledit

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

// randomFile writes the lists top and outer.inner in the ways of people and programs. A tab stands for one level.
func randomFile(r *rand.Rand) string {
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	list := func(key, indent string) string {
		value := pick("", " # ü", " ~", " null # c", " []", " [ü, {b: c}] # c", " [ # c\n\ta,\n\tb\n ]", "\n\t[a]", " &"+key+"\n- a",
			"\n- a\n\n# c\n- b", "\n\t# - c\n\t-   a: b\n\t    c:", "\n\t-\n\t\ta: b", "\n- a: |\n    x\n\n    # y\n", "\n- a: |+\n    x\n\n",
			"\n- 'a\n  b'", "\n- &"+key+" {a: b}\n- <<: *"+key)
		return indent + pick(key, key, `"`+key+`"`, "no"+key) + ":" + strings.ReplaceAll(value, "\n", "\n"+indent) + "\n"
	}
	outer := "outer:\n" + pick("", "\ta: b\n") + list("inner", "\t") + pick("", "\tz: y\n", "# c\n")
	parts := []string{list("top", ""), "other: 1\n", pick(outer, outer, outer, outer, "", "outer:\n", "outer: {}\n",
		"outer: {ü: b, inner: [a]}\n", "outer: {inner: null}\n", "outer: {inner: , a: b}\n")}
	r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	text := strings.Join(parts, pick("", "\n", "# c\n"))
	if r.IntN(10) == 0 {
		text = pick(`{"top":["a"],"outer":{"a":1}}`, "{\n\t\"top\": [\n\t\t\"a\"\n\t]\n}", "\ttop:\n\t- a") + "\n"
	}
	text = pick("", byteOrderMark) + pick("", "---\n", "# c\n") + text + pick("", "...\n", "# end")
	return strings.NewReplacer("\t", pick(" ", "  ", "    "), "\n", pick("\n", "\r\n")).Replace(text)
}

func blocks(items string) []Block {
	return []Block{{Path: []string{"top"}, Items: items}, {Path: []string{"outer", "inner"}, Items: items, First: true}}
}

func TestRandomFilesKeepTheirBytesAndCanBeUpgraded(t *testing.T) {
	testkit.Slow(t)
	r := rand.New(rand.NewPCG(1, 2))
	current := blocks("- url: http://a/?b,c\n  list: [x]\n")
	for range 1000 {
		text := randomFile(r)
		fresh, freshErr := Merge([]byte(text), current...)
		old, oldErr := Merge([]byte(text), blocks("- old\n")...)
		upgraded, upgradeErr := Merge(old, current...)
		if err := errors.Join(freshErr, oldErr, upgradeErr); err != nil || !bytes.Equal(fresh, upgraded) {
			t.Fatalf("%q: %v\nfresh:\n%s\nupgraded:\n%s", text, err, fresh, upgraded)
		}
		if root, err := Parse(fresh); err != nil || Get(Items(root, "outer", "inner")[0], "url").Value != "http://a/?b,c" {
			t.Fatalf("our entry is not the first: %v\n%s", err, fresh)
		}
		if n := bytes.Count(fresh, []byte("\r\n")); n > 0 && n != bytes.Count(fresh, []byte("\n")) {
			t.Fatalf("mixed line ends: %q", fresh)
		}
		rest, err := Strip(fresh)
		for _, b := range []byte(strings.NewReplacer("null", "", "~", "").Replace(text)) {
			var found bool
			if _, rest, found = bytes.Cut(rest, []byte{b}); err != nil || !found {
				t.Fatalf("%q has lost bytes: %v\n%s", text, err, fresh)
			}
		}
	}
}

func TestDamagedFilesAreMergedOrRefused(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		text := randomFile(r)
		at := r.IntN(len(text))
		text = text[:at] + text[min(len(text), at+r.IntN(20)):]
		if once, err := Merge([]byte(text), blocks("- a\n")...); err == nil {
			if twice, err := Merge(once, blocks("- a\n")...); err != nil || !bytes.Equal(once, twice) {
				t.Fatalf("%q: %v\n%s\n%s", text, err, once, twice)
			}
		}
	}
}

func TestWriteFileKeepsLinkModeAndEachBackup(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := errors.Join(os.WriteFile(file, []byte("1"), 0o600), os.Chmod(file, 0o640), os.Symlink(file, file+".link")); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"2", "2", "3"} {
		if _, err := WriteFile(file+".link", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	for suffix, want := range map[string]string{"": "3", ".before-quorate": "1", ".before-quorate.2": "2"} {
		got, readErr := os.ReadFile(file + suffix)
		info, statErr := os.Stat(file + suffix)
		if err := errors.Join(readErr, statErr); err != nil || string(got) != want || info.Mode() != 0o640 {
			t.Errorf("file%s: %q, %v, %v", suffix, got, info, err)
		}
	}
}

func TestReadFileRefusesOutputToTheSameFile(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := ReadFile(f.Name(), f); err == nil || !strings.Contains(err.Error(), "the shell has emptied") {
		t.Error(err)
	}
}
