package democheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

// pagerEntries are those of `quorate pager` and `quorate silence`.
func pagerEntries() []Entry {
	return []Entry{
		{Command: "pager install", Run: checkPagerIsInstalled},
		{Command: "pager install", Variant: "--notify", Run: checkOtherAddress},
		{Command: "pager install", Variant: "with a service outside", Run: checkOutsideIsRefused},
		{Command: "pager test", Run: func(t *testing.T, d *Demo) { testPagers(t, d, lab.DemoAddress) }},
		{Command: "pager relay", Run: checkRelay, Indirect: true},
		{Command: "pager targets", Run: checkTargets, Indirect: true},
		{Command: "pager repair-silences", Run: checkRepairSilences},
		{Command: "silence add", Run: checkSilenceAdd},
		{Command: "silence list", Run: checkSilenceList},
		{Command: "silence end", Run: checkSilenceEnd},
	}
}

func checkPagerIsInstalled(t *testing.T, d *Demo) {
	d.Quorate(t, "pager", "install").Want(t, 0, "Nothing to change")
}

// testPagers runs `pager test`, and checks that each node has sent a message to an address.
func testPagers(t *testing.T, d *Demo, address string) {
	t.Helper()
	began := time.Now()
	d.Quorate(t, "pager", "test").Want(t, 0, "pve1, pve2, pve3 were accepted or queued")
	for _, node := range d.Lab.Nodes() {
		subject := "Test of the pager on " + lab.NodeName(node)
		if m := d.WaitMessage(t, began, subject); !slices.Equal(m.To, []string{address}) {
			t.Errorf("the message went to %q, want %s", m.To, address)
		}
		WaitPage(t, d.Pages(t).Messages, subject)
	}
}

func checkOtherAddress(t *testing.T, d *Demo) {
	t.Cleanup(func() { d.Quorate(t, "pager", "install", "--yes", "--notify", lab.DemoAddress).Want(t, 0) })
	d.Quorate(t, "pager", "install", "--yes", "--notify", "me@example.org").Want(t, 0, "pve3: write 1 file of the pager")
	testPagers(t, d, "me@example.org")
}

func checkOutsideIsRefused(t *testing.T, d *Demo) {
	d.Quorate(t, "pager", "install", "--yes", "--notify", "ntfy://127.0.0.1/topic").Want(t, 1, "only e-mail addresses")
	d.Quorate(t, "pager", "install", "--yes", "--heartbeat", "http://127.0.0.1/alive").Want(t, 1, "leave out --heartbeat")
	checkPagerIsInstalled(t, d)
}

// crash kills a service of a node, and waits until it runs again.
func crash(t *testing.T, d *Demo, node int, service string) {
	t.Helper()
	old := d.Lab.Pid(node, service)
	if err := d.Lab.Signal(node, service, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	poll.Eventually(t, func() error {
		if pid := d.Lab.Pid(node, service); pid == 0 || pid == old {
			return fmt.Errorf("%s was not started again", service)
		}
		return nil
	})
}

func checkRelay(t *testing.T, d *Demo) {
	began := time.Now()
	crash(t, d, 2, "quorate-relay")
	poll.Eventually(t, func() error { return Lacks(d.QuorateOn(t, 2, "pager", "test", "--here").Stdout, "queued") })
	if m := d.WaitMessage(t, began, "Test of the pager on pve2"); m.Node != "pve2" {
		t.Errorf("%s has sent the message", m.Node)
	}
}

// checkTargets removes a node from the list of a pager. The service adds it again.
func checkTargets(t *testing.T, d *Demo) {
	const file = "/etc/quorate-pager/targets/nodes.json"
	read := func() string { return d.Tool(t, "exec", "1", "cat", file).Want(t, 0).Stdout }
	var targets []json.RawMessage
	if err := json.Unmarshal([]byte(read()), &targets); err != nil || len(targets) != 3 {
		t.Fatalf("%d targets, %v", len(targets), err)
	}
	two := fmt.Sprintf("[%s, %s]", targets[0], targets[1])
	if _, err := d.Lab.Run(t.Context(), 1, "sh", "-c", `printf %s "$1" >"$0"`, file, two); err != nil {
		t.Fatal(err)
	}
	poll.Eventually(t, func() error { return Lacks(read(), "pve3:9921") })
}

func checkRepairSilences(t *testing.T, d *Demo) {
	const file = "/run/cut-silences"
	d.onNode(t, 1, "sh", "-c", `printf '\001a\005b' >`+file)
	d.QuorateOn(t, 1, "pager", "repair-silences", file).Want(t, 0, "is repaired")
}

// addSilence silences pve2, and returns the ID.
func addSilence(t *testing.T, d *Demo, comment string) string {
	t.Helper()
	const hint = "quorate silence end "
	_, id, _ := strings.Cut(d.Quorate(t, "silence", "add", "--node", "pve2", "--comment", comment).Want(t, 0, hint).Stdout, hint)
	return strings.TrimSpace(id)
}

func checkSilenceAdd(t *testing.T, d *Demo) {
	id := addSilence(t, d, "new power supply")
	t.Cleanup(func() { d.Quorate(t, "silence", "end", id).Want(t, 0) })
	WaitPage(t, d.Pages(t).Alertmanager+"/api/v2/silences", "new power supply")
}

func checkSilenceList(t *testing.T, d *Demo) {
	id := addSilence(t, d, "new fan")
	t.Cleanup(func() { d.Quorate(t, "silence", "end", id).Want(t, 0) })
	poll.Eventually(t, func() error { return Lacks(d.QuorateOn(t, 3, "silence", "list").Stdout, id, "new fan") })
}

func checkSilenceEnd(t *testing.T, d *Demo) {
	id := addSilence(t, d, "new cable")
	poll.Eventually(t, func() error { return Lacks(d.QuorateOn(t, 3, "silence", "list").Stdout, id) })
	d.Quorate(t, "silence", "end", id).Want(t, 0, "Ended the silence")
	poll.Eventually(t, func() error {
		if strings.Contains(d.QuorateOn(t, 3, "silence", "list").Want(t, 0).Stdout, id) {
			return errors.New("pve3 still has the silence")
		}
		return nil
	})
}
