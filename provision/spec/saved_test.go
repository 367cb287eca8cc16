package spec

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheFileIsReadHoweverItWasSaved(t *testing.T) {
	text := read(t, homelab)
	want, err := Parse("f", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	all := testkit.Saved(text)
	all["curly quotes"] = []byte(strings.NewReplacer("name: dns", "name: “dns”", "vmid: 100", "vmid: ‘100’").Replace(text))
	for name, data := range all {
		if got, err := Parse("f", data); err != nil || !reflect.DeepEqual(got.Spec, want.Spec) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOddCharactersAreNamedWithTheirLine(t *testing.T) {
	text := read(t, homelab)
	line := 1 + strings.Count(text[:strings.Index(text, "name: dns")], "\n")
	for saved, cause := range map[string]string{
		"name:\u00a0dns":       "non-breaking",
		"name: dns\u00a0# why": "non-breaking",
		"name: d\u00a0ns":      "non-breaking",
		"name: d–ns":           "dash U+2013",
		"name: “dns #1”":       "curly quote",
		"name: \x93dns\x94":    "not UTF-8",
		"name: dns\x00":        "NUL byte",
		"name: \x1b[1mdns":     "control character U+001B",
	} {
		_, err := Parse("f", []byte(strings.Replace(text, "name: dns", saved, 1)))
		if err == nil || !strings.HasPrefix(err.Error(), fmt.Sprintf("f:%d:", line)) || !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: got %v, want %s in line %d", saved, err, cause, line)
		}
	}
}

func TestAWrittenFileKeepsOddText(t *testing.T) {
	c, err := Parse("f", []byte(read(t, homelab)))
	if err != nil {
		t.Fatal(err)
	}
	c.notes = []string{"VM 7 (a\x1b[2J\nkind: x\rb\u2028c\xff\ufffe)"}
	for _, odd := range []string{"“quoted”", "“open", "zero\u200bwidth", "end\u00a0", "a:\u00a0b", "\u202eturned", "a\u2028b", "🏴\U000e0067", "\ufeff"} {
		c.Spec.Access.SSH.KeyFile = odd
		text, err := Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		got, err := Parse("f", text)
		if err != nil || got.Spec.Access.SSH.KeyFile != odd {
			t.Errorf("%q: %v\n%s", odd, err, text)
		}
		if !strings.Contains(string(text), `# VM 7 (a\x1b[2J kind: x b\u2028c\xff\ufffe)`) {
			t.Fatalf("the comment:\n%s", text)
		}
	}
}

// withGuests returns the example with more lines in its list of guests.
func withGuests(t *testing.T, lines string) []byte {
	return []byte(strings.Replace(read(t, homelab), "  guests:\n", "  guests:\n"+lines, 1))
}

func TestFiveThousandGuestsFit(t *testing.T) {
	testkit.Slow(t)
	var b strings.Builder
	for id := 1001; id < 6000; id++ {
		fmt.Fprintf(&b, `    - vmid: %d
      name: guest-%[1]d.example.org
      node: pve1
      cpu: {cores: 2, sockets: 1, type: x86-64-v2-AES}
      memory: 2048
      disks:
        - {bus: scsi0, storage: vm-storage, size: 8G, cache: writeback, discard: true, ssd: true}
        - {bus: scsi1, storage: vm-storage, size: 80G, cache: writeback, discard: true, ssd: true}
      net:
        - {bridge: vmbr0, model: virtio, vlan: 20}
      ha: {state: started, group: critical_services}
`, id)
	}
	c, err := Parse("f", withGuests(t, b.String()))
	if err != nil || len(c.Spec.Guests) != 5000 {
		t.Fatalf("%.500v", err)
	}
}

func TestTheBytesOfAliasesAreCounted(t *testing.T) {
	lines := "    - name: &long " + strings.Repeat("x", 100_000) + "\n" + strings.Repeat("    - name: *long\n", 20_000)
	_, err := Parse("f", withGuests(t, lines))
	if err == nil || !strings.Contains(err.Error(), "more than 8 MiB of text after all aliases are replaced") {
		t.Errorf("%.300v", err)
	}
}

func TestAListOfShortAliasesIsLimited(t *testing.T) {
	_, err := Parse("f", withGuests(t, "    - &g {vmid: 101, name: a, node: pve1}\n"+strings.Repeat("    - *g\n", 20_000)))
	if err == nil || !strings.Contains(err.Error(), "spec.guests: the list has 20002 entries: the maximum is 10000") {
		t.Errorf("%.300v", err)
	}
}

func TestErrorsAreFewAndShort(t *testing.T) {
	var unknown strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&unknown, "key%d: 1\n", i)
	}
	long := strings.Repeat("x", 5000)
	for name, data := range map[string][]byte{
		"unknown keys":   []byte(unknown.String()),
		"invalid values": withGuests(t, strings.Repeat("    - {vmid: 100, name: "+long+"_, node: pve9}\n", 120)),
	} {
		_, err := Parse("f", data)
		errs, _ := errors.AsType[Errors](err)
		if len(errs) != 101 || !strings.Contains(errs[100].Error(), "more than 100 mistakes") || len(err.Error()) > 100*700 {
			t.Errorf("%s: %d errors: %.300v", name, len(errs), err)
		}
	}
}

func TestOnlyFreeTextInQuotesKeepsInvisibleCharacters(t *testing.T) {
	text := strings.NewReplacer(
		"~/.ssh/known_hosts", "'/keys/\u200ehosts'", "{env: PBS_PASSWORD}", "{file: \"pbs\u00adpw\"}", "PVE_ROOT_PASSWORD", "'PVE\u200b_PW'",
		"name: dns", "name: \"d\u200bns\"", "vmid: 100", "vmid: '1\u200b00'", "./homelab-targets", "./homelab\u200b-targets",
	).Replace(read(t, homelab))
	c, err := Parse("f", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	s := c.Spec
	got := []string{s.Access.SSH.KnownHosts, s.Storage[2].Password.place, s.Access.API.Password.place, s.Guests[0].Name, s.Monitoring.Targets}
	want := []string{"/keys/\u200ehosts", "pbs\u00adpw", "PVE_PW", "dns", "./homelab-targets.json"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if want := []string{"spec.access.ssh.knownHosts", "spec.storage[2].password"}; !reflect.DeepEqual(c.InvisibleText(), want) {
		t.Errorf("noted: %q", c.InvisibleText())
	}
}
