package democheck

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

var programs = &testkit.Build{Programs: []string{"quorate", "quorate-lab"}, Flags: []string{"-ldflags=-s -w"}}

func TestMain(m *testing.M) { programs.Main(m) }

// build returns a directory with the two programs of the demo.
func build(t *testing.T) string {
	t.Helper()
	lab.Need(t, true)
	return programs.Dir(t)
}

// TestLabTour types the commands that the demo prints. Its fault is the loss of pve3.
func TestLabTour(t *testing.T) {
	d, _ := Start(t, t, build(t))
	Contains(t, d.Printed, "Simulated: Proxmox VE")
	for _, page := range regexp.MustCompile(`http://(\S+)`).FindAllStringSubmatch(d.Printed, -1) {
		WaitPage(t, page[1], "<html")
	}
	_, text, _ := strings.Cut(d.Printed, "\nTour:\n")
	tour := regexp.MustCompile(`(?m)^  bin/.*$`).FindAllString(text, -1)
	if len(tour) != 5 {
		t.Fatalf("the tour has %d commands", len(tour))
	}
	pages := d.Pages(t)

	d.Shell(t, tour[0]).Want(t, 0, "Cluster quorate-lab: healthy", "survives the loss of any one node", "0 firing", "are simulated")
	lost := time.Now()
	d.Shell(t, tour[1]).Want(t, 0)
	const subject = "Node pve3 " // it "is down" only if Ceph has lost it by then, and "Guests hang: " precedes it while Ceph peers
	d.Shell(t, tour[2]).Want(t, 0, "CRITICAL ", subject, "What is wrong:", "pve3 is offline", "; HA ", "vm:103 (db1)", "ci-runner", "First step:")
	t.Logf("the message came %.0f s after the loss", time.Since(lost).Seconds())
	WaitPage(t, pages.Messages, "CRITICAL ", subject, "are simulated")
	d.Shell(t, tour[3]).Want(t, 0, "pve3 lost contact with the cluster", "HA restarted ", "db1")
	d.Shell(t, tour[4]).Want(t, 0)
	WaitPage(t, pages.Status[2]+"/metrics", "corosync_quorate 1")
	if !d.Lab.Running(3, "quorate") {
		t.Error("the exporter of pve3 does not run")
	}
}

// TestLabCommands runs all entries. With QUORATE_DEMO_DIR it uses the demo there, and the programs in bin/ of the checkout.
func TestLabCommands(t *testing.T) {
	testkit.ReleaseOnly(t)
	entries := slices.DeleteFunc(Entries(), func(e Entry) bool { return e.Lab != "" })

	if dir := os.Getenv("QUORATE_DEMO_DIR"); dir != "" {
		bin, err := filepath.Abs("../../../bin")
		if err != nil {
			t.Fatal(err)
		}
		d := Open(t, bin, dir)
		for _, e := range entries {
			t.Run(e.Name(), func(t *testing.T) { d.Check(t, e) })
		}
		return
	}
	bin := build(t)
	var (
		d     *Demo // nil: the next entry starts one
		flags []string
		stop  = func() {}
	)
	for _, e := range entries {
		t.Run(e.Name(), func(entry *testing.T) { // it does not run if -run leaves it out
			if d == nil || !slices.Equal(e.Flags, flags) {
				stop()
				d = nil
				d, stop = Start(entry, t, bin, e.Flags...)
				flags = e.Flags
			}
			current := d
			entry.Cleanup(func() {
				if e.Last || entry.Failed() {
					d = nil
				}
			})
			current.Check(entry, e)
		})
	}
}

func TestTheManualHasTheTour(t *testing.T) {
	const name = "docs/guides/demo.md"
	text, err := os.ReadFile("../../../" + name)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range lab.Tour() {
		if Lacks(string(text), step.Command+" # "+step.Comment) != nil {
			t.Errorf("%s lacks the line: %s # %s", name, step.Command, step.Comment)
		}
	}
}

func TestEachLabOfAnEntryExists(t *testing.T) {
	files, err := filepath.Glob("../acceptance/*_test.go")
	if err != nil {
		t.Fatal(err)
	}

	var source strings.Builder
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		source.Write(text)
	}

	for _, e := range Entries() {
		if e.Lab != "" && !strings.Contains(source.String(), "\nfunc "+e.Lab+"(") {
			t.Errorf("no test proves %q any more: package acceptance lacks %s", e.Name(), e.Lab)
		}
	}
}
