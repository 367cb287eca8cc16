package manual

import (
	"math/rand/v2"
	"path"
	"regexp"
	"strings"
	"testing"
)

// The package and the bundle have these files.
func TestEachLinkInADirectoryLeadsToAFile(t *testing.T) {
	files := Files()
	link := regexp.MustCompile(`\]\(([^)#:]+)[)#]`)
	for name, text := range files {
		if path.Ext(name) != ".md" {
			continue
		}
		for _, m := range link.FindAllSubmatch(text, -1) {
			if files[path.Join(path.Dir(name), string(m[1]))] == nil {
				t.Errorf("%s links to %s", name, m[1])
			}
		}
		if path.Dir(name) == "runbooks" && strings.Contains(string(text), "` in the source)") {
			t.Errorf("%s links to a file that users do not have", name)
		}
	}
}

func TestEachLinkInATerminalIsACommandThatWorks(t *testing.T) {
	command := regexp.MustCompile("`quorate runbook ([^`]+)`")
	for _, topic := range Topics() {
		if found, _ := Find(topic.Name); found != topic {
			t.Errorf("%s leads to %v", topic.Name, found)
		}
		text, err := topic.Text()
		if err != nil {
			t.Error(err)
		}
		for _, m := range command.FindAllStringSubmatch(text, -1) {
			if _, ok := Find(m[1]); !ok && m[1] != "NAME" {
				t.Errorf("%s has %s", topic.Name, m[0])
			}
		}
	}
}

func TestParseBase(t *testing.T) {
	for address, want := range map[string]string{
		"http://192.0.2.1:9921/":               "http://192.0.2.1:9921",
		"https://[2001:db8::1]:9921/runbooks/": "https://[2001:db8::1]:9921",
		"https://example.com/pve1":             "https://example.com/pve1",
		"http://runbooks":                      "http://runbooks",
		"pve1:9921":                            "",
		"https://admin:secret@pve1":            "",
	} {
		if got, err := ParseBase(address); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v", address, got, err)
		}
	}
}

func TestABaseNeedsNoEscaping(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"pve1", ":9921", "/", "%22", `"`, " ", "#", "{{", "\n", `\`, "@", "'"}
	for range 2000 {
		address := "http://"
		for range 3 {
			address += parts[random.IntN(len(parts))]
		}
		if base, _ := ParseBase(address); strings.ContainsAny(base, "\" #{\n\\@'") {
			t.Errorf("%q gives %q", address, base)
		}
	}
}
