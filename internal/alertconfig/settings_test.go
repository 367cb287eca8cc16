package alertconfig

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

const normalFile = `subjects:
  hardware: {enabled: false}
alerts:
  DiskFailing: {enabled: true}
  StorageNearFull:
    threshold: 95
    except: {storages: [scratch@other]}
  ContainerDiskNearFull:
    overrides:
      - {guests: [205], threshold: 97}
      - {tags: [cache], resourcePools: [test], threshold: 60}
    except: {nodes: [pve4]}
  NodeCertificateExpires:
    overrides: [{nodes: [pve2], threshold: 2}]
spareNodes: [pve5]
`

func readSettings(t *testing.T, text string) normal.Settings {
	t.Helper()
	s, err := ReadSettings("alerts.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestEachObjectGetsItsLimit(t *testing.T) {
	s := readSettings(t, normalFile)
	s.Cluster = "lab"
	for _, c := range []struct {
		alert  string
		object normal.Object
		want   float64
	}{
		{"StorageNearFull", normal.Object{Storage: "scratch"}, 0.95},
		{"StorageFull", normal.Object{Storage: "scratch"}, 0.98},
		{"ContainerDiskNearFull", normal.Object{VMID: 205, Tags: "cache"}, 0.97},
		{"ContainerDiskNearFull", normal.Object{VMID: 206, Tags: "a;Cache;b"}, 0.6},
		{"ContainerDiskNearFull", normal.Object{VMID: 206, ResourcePool: "test"}, 0.6},
		{"ContainerDiskNearFull", normal.Object{VMID: 206, Tags: "cached"}, 0.9},
		{"ContainerDiskNearFull", normal.Object{VMID: 205, Node: "pve4"}, math.Inf(1)},
		{"NodeMemoryLow", normal.Object{Node: "pve1"}, math.Inf(1)},
		{"NodeCertificateExpires", normal.Object{Node: "pve2"}, 2 * 86400},
	} {
		if got := s.Limit(c.alert, c.object); got != c.want {
			t.Errorf("%s of %+v has the limit %g, want %g", c.alert, c.object, got, c.want)
		}
	}

	if s.Excuses("DiskFailing", normal.Object{}) || !s.IsSpare("pve5") || s.IsSpare("pve4") {
		t.Errorf("DiskFailing must stay, and only pve5 be a spare: %+v", s)
	}
	if s.Cluster = "other"; !s.Excuses("StorageNearFull", normal.Object{Storage: "scratch"}) {
		t.Error("the storage is not excused in its own cluster")
	}
}

func TestTheExporterGivesAFileOfAnEarlierReleaseItsMeaning(t *testing.T) {
	s := readSettings(t, string(stored.Read(t, "8a97bdc/quorate-alerts.yaml")))
	if !s.Excuses("GuestNotBackedUp", normal.Object{}) || s.Limit("StorageNearFull", normal.Object{}) != 0.95 {
		t.Errorf("the settings are %+v", s)
	}
}

func TestNoSubjectExcusesTheLossOfANodeOrOfQuorum(t *testing.T) {
	s := readSettings(t, "subjects: {quorum: {enabled: false}}")
	for _, alert := range Causes() {
		if s.Excuses(alert, normal.Object{Node: "pve1"}) {
			t.Errorf("%s is excused", alert)
		}
	}
}

func TestASubjectSwitchesOffOnlyWarnings(t *testing.T) {
	s := readSettings(t, `subjects: {backups: {enabled: false}, migration: {enabled: false}}
alerts:
  BackupFailed: {severity: critical}
  VMPausedAfterMigration: {severity: warning}
  GuestStorageLost: {enabled: false}
`)
	for alert, want := range map[string]bool{
		"StorageNearFull":        true,
		"StorageFull":            false,
		"VMStoppedByError":       false,
		"BackupFailed":           false,
		"VMPausedAfterMigration": true,
		"GuestStorageLost":       true,
	} {
		if got := s.Excuses(alert, normal.Object{}); got != want {
			t.Errorf("%s is off: %t", alert, got)
		}
	}
}

func TestMistakesInObjectsNameTheirLine(t *testing.T) {
	testkit.Slow(t)
	many := "[" + strings.Repeat("100, ", normal.MaxObjects) + "100]"
	for entry, want := range map[string]string{
		"NodeDown:\n    except: {nodes: [pve1]}":                                      "NodeDown cannot have exemptions",
		"NodeMemoryLow:\n    except: {storages: [a]}":                                 "remove storages:, or use one of nodes",
		"GuestStorageLost:\n    except: {storages: [a]}":                              "has no label for a storage",
		"GuestDown:\n    except: {tag: [a]}":                                          `unknown key "tag"`,
		"GuestDown:\n    except: {tags: [a;b]}":                                       "expected a list of tags",
		"StorageFull:\n    overrides: {storages: [a], threshold: 99}":                 "expected a list",
		"StorageFull:\n    overrides: [{storages: [a]}]":                              "needs objects and a threshold",
		"StorageFull:\n    overrides: [{threshold: 99}]":                              "needs objects and a threshold",
		"StorageFull:\n    overrides: [{storages: [a], threshold: 0.9}]":              "expected 50 to 99.9",
		"StorageFull:\n    overrides: [{storages: [a], threshold: 99%}]":              "a number without a unit",
		"CephOSDSlow:\n    overrides: [{nodes: [a], threshold: 50}]":                  "one threshold for all objects",
		"ContainerMemoryLow:\n    overrides: [{threshold: 99, guests: " + many + "}]": "at most 100 objects",
	} {
		_, err := ReadSettings("alerts.yaml", []byte("alerts:\n  "+entry+"\n"))
		if err == nil || !strings.HasPrefix(err.Error(), "alerts.yaml, line 3: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q gives %v, want line 3 and %q", entry, err, want)
		}
	}
}

func TestTooManyLabelsAreRefused(t *testing.T) {
	file := "alerts:\n  GuestDown:\n    labels:\n"
	for i := range 10000 {
		file += fmt.Sprintf("      label%d: a\n", i)
	}
	if _, err := Parse([]byte(file)); err == nil || !strings.Contains(err.Error(), "line 34: the file can have at most 30") {
		t.Errorf("got %v", err)
	}
}

func TestTheFileIsReadAsPeopleSaveIt(t *testing.T) {
	want, err := Parse([]byte(normalFile))
	if err != nil {
		t.Fatal(err)
	}
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(normalFile)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}

	for name, text := range map[string]string{
		"Windows":         "\ufeff" + strings.ReplaceAll(normalFile, "\n", "\r\n"),
		"UTF-16":          string(wide),
		"no last newline": strings.TrimSpace(normalFile),
	} {
		if got, err := Parse([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// A damaged file is read, or refused with one of its lines. The objects of one that is read can stand in a query.
func TestADamagedFileIsReadOrNamesALine(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"", " ", "\n", ":", "-", "[", "]", "{", "}", ",", "\"", "'", "\\", "@", "#", "&a ", "*a", "~", "\t", "$", "é", "\x00", "1e999"}
	for range 2000 {
		text := normalFile
		for range 1 + random.IntN(3) {
			at := random.IntN(len(text) - 3)
			text = text[:at] + pieces[random.IntN(len(pieces))] + text[at+random.IntN(3):]
		}

		c, err := Parse([]byte(text))
		if err != nil {
			if line := MistakeOf(err).Line; line < 1 || line > strings.Count(text, "\n")+2 {
				t.Fatalf("%v for\n%s", err, text)
			}
			continue
		}
		for _, one := range c.changes {
			for _, o := range one.exempt {
				if strings.ContainsAny(o.Name, "\"'$\\\n") {
					t.Fatalf("the object %q is accepted in\n%s", o.Name, text)
				}
			}
		}
	}
}

// `quorate check` compares the loaded rules with the shipped ones after it has removed the user's part.
func TestTheUsersQueriesCanBeRemovedFromTheRules(t *testing.T) {
	testkit.Slow(t)
	c, err := Parse([]byte(normalFile))
	if err != nil {
		t.Fatal(err)
	}
	files, err := c.Apply(metricname.DefaultNames(), nil)
	if err != nil {
		t.Fatal(err)
	}

	for file, own := range map[string]string{"guests-containers.yaml": "?cache(", "quorum.yaml": "pve5"} {
		text := string(rulegen.WithoutComments(files[file]))
		if !strings.Contains(text, own) || strings.Contains(WithoutExemptions(text), own) {
			t.Errorf("%s must have %q only in the user's part", file, own)
		}
	}

	shipped, err := shippedFiles(metricname.DefaultNames())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range shipped {
		if rulegen.WithoutUsersQueries(string(text)) != string(text) {
			t.Errorf("%s calls the function that marks the user's queries", name)
		}
	}
}
