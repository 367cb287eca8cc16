package pve

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestParseSections(t *testing.T) {
	type values = map[string][]string
	local := []Section{{"dir", "local", values{"path": {"/var/lib/vz"}, "shared": {"0"}}}}
	two := []Section{{"vm", "100", values{"state": {"stopped"}}}, {"ct", "101", values{}}}

	for _, c := range []struct {
		name, text string
		want       []Section
	}{
		{"an empty file", "", nil},
		{"as Proxmox VE writes it", "vm: 100\n\tstate stopped\n\nct: 101\n\n", two},
		{"no empty line before a header", "vm: 100\n\tstate stopped\nct: 101\n", two},
		{"CRLF", "vm: 100\r\n\tstate stopped\r\n\r\nct: 101\r\n", two},
		{"no line end at the end", "dir: local\n\tpath /var/lib/vz\n\tshared 0", local},
		{"other white space", "dir:local \n  path\t/var/lib/vz \n \tshared   0\n", local},
		{"a type in upper case", "DIR: local\n\tpath /var/lib/vz\n\tshared 0\n", local},
		{"comments", "#nfs: old\ndir: local\n# a note\n\tpath /var/lib/vz\n\t#shared 1\n\tshared 0\n", local},
		{"white space does not end a section", "dir: local\n\tpath /var/lib/vz\n\t\n\tshared 0\n", local},
		{"an empty line ends a section", "dir: local\n\tpath /var/lib/vz\n\tshared 0\n\n\tdisable\n", local},
		{"a setting that is not indented", "dir: local\n\tpath /var/lib/vz\ncontent iso\n\tshared 0\n", local},
		{"a header with more words", "vm: 100 mail\n\tstate stopped\n", nil},
		{"an indented header", " vm: 100\n\tstate stopped\n", nil},
		{"a key without a value", "dir: a\n\tdisable\n", []Section{{"dir", "a", values{"disable": {""}}}}},
		{"a value with several words", "vzdump: a\n\tcomment Job  #1: all\n", []Section{{"vzdump", "a", values{"comment": {"Job  #1: all"}}}}},
		{"a repeated key", "vzdump: a\n\texclude-path /b\n\texclude-path /a\n", []Section{{"vzdump", "a", values{"exclude-path": {"/b", "/a"}}}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := ParseSections(c.text); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAMappingHasNoTypeAndAllItsDevices(t *testing.T) {
	got := parseMappingSections("gpu\n\tmap node=pve1,path=0000:01:00\n\tmap node=pve2,path=0000:02:00\n\n")
	want := []Section{{ID: "gpu", Values: map[string][]string{"map": {"node=pve1,path=0000:01:00", "node=pve2,path=0000:02:00"}}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyABooleanNeedsNoValueAndTheFirstValueCounts(t *testing.T) {
	r := parseHAResources("vm: 100\n\tstate\n\tfailback\n\tmax_restart 3\n\tmax_restart 4\n")["vm:100"]
	if r.State != "started" || !r.Failback.V || r.MaxRestart.V != 3 {
		t.Errorf("got %+v, want the state started, failback, and 3 restarts", r)
	}
}

func TestSectionsDoNotDependOnTheLayoutOfAFile(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	oneOf := func(texts ...string) string { return texts[random.IntN(len(texts))] }

	for range 500 {
		var text strings.Builder
		lineEnd := oneOf("\n", "\r\n")
		writeLine := func(line string) {
			text.WriteString(line + oneOf("", " ", "\t") + lineEnd)
			if random.IntN(3) == 0 {
				text.WriteString(oneOf("#vm: 1", "\t# state stopped", " ", "not a header") + lineEnd)
			}
		}

		var want []Section
		for i := range random.IntN(4) {
			section := Section{Type: oneOf("vm", "node-affinity"), ID: fmt.Sprint(100 + i), Values: map[string][]string{}}
			writeLine(section.Type + ":" + oneOf("", " ", "\t") + section.ID)
			for range random.IntN(5) {
				key := oneOf("state", "comment", "map")
				value := oneOf("", "1", "vm: 100", "a # b", "/mnt/a  b\tc", "node=pve1,path=0000:01:00")
				section.Values[key] = append(section.Values[key], value)
				writeLine(oneOf("\t", " ", "    ") + key + oneOf(" ", "\t", "  ") + value)
			}
			text.WriteString(oneOf("", lineEnd, "\n\n", "\n\tstray 1\n"))
			want = append(want, section)
		}

		if got := ParseSections(text.String()); !reflect.DeepEqual(got, want) {
			t.Fatalf("%q:\ngot  %q\nwant %q", text.String(), got, want)
		}
	}
}
