package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// A pagedCluster has exporters, and pagers on pve1 and pve3.
type pagedCluster struct {
	*provisionproof.World
	file string
}

func newPagedCluster(t *testing.T) pagedCluster {
	t.Helper()
	if !clib.Supported {
		t.Skip("setup refuses a static build")
	}
	file, w := labFile(t)
	w.Spec.Spec.Monitoring = spec.Monitoring{}
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	w.Fake.Start(t.Context()) // the program waits in real time
	withoutMonitoring(t, file)
	c := pagedCluster{World: w, file: file}
	c.run(t, 0, "setup", "--no-secure")
	c.run(t, 0, "pager", "install", "--on", "pve1,pve3", "--notify", "me@example.com", "--heartbeat", "https://example.com/ping")
	return c
}

func (c pagedCluster) run(t *testing.T, want int, args ...string) string {
	t.Helper()
	code, out, errs := command(append(args, "-y", "-f", c.file)...)
	if code != want {
		t.Fatalf("%v: exit %d, want %d\n%s\n%s", args, code, want, out, errs)
	}
	return out + errs
}

func (c pagedCluster) expectFile(t *testing.T, node int, path, part string) {
	t.Helper()
	if text, _, _ := c.Fake.FileOf(node, path); !strings.Contains(text, part) {
		t.Errorf("%s on pve%d lacks %q:\n%.600s", path, node, part, text)
	}
}

func TestAnInstalledPagerIsKeptAndUpgraded(t *testing.T) {
	testkit.Slow(t)
	c := newPagedCluster(t)

	t.Run("setup upgrades it", func(t *testing.T) {
		// The first release has stored these lines. The second one cannot be read today.
		const mail = "smtp://127.0.0.1:25/?auth=None&encryption=None&from=quorate%40pve1&starttls=No&to=me%40example.com\n"
		const others = "matrix://me@matrix.example.com\nheartbeat https://example.com/ping\n"
		for _, node := range []int{1, 3} {
			for path, text := range map[string]string{pager.NotifyFile: mail + others, pager.Dir + "/rules/quorum.yaml": "old"} {
				if exit, _, errs := c.Fake.RunCommand(node, "install -m 0600 /dev/stdin "+path, text); exit != 0 {
					t.Fatal(errs)
				}
			}
		}
		out := c.run(t, 0, "setup")
		if !strings.Contains(out, "an address gets no messages: line 2") || strings.Contains(out, "--notify ADDRESS") {
			t.Errorf("setup prints\n%s", out)
		}
		for _, node := range []int{1, 3} {
			c.expectFile(t, node, pager.NotifyFile, "\nme@example.com\n"+others)
			c.expectFile(t, node, pager.Dir+"/rules/quorum.yaml", "alert: NodeDown")
		}
		if _, runs := c.Fake.Runs(2, "quorate-relay"); !runs {
			t.Error("pve2 has not got the third pager")
		}
		c.expectFile(t, 2, pager.NotifyFile, "\nme@example.com\n"+others)
		c.expectFile(t, 1, pager.AlertmanagerUnitFile, "--cluster.peer="+c.Spec.Spec.Nodes[1].Management.String())
	})

	t.Run("a file with only a heartbeat keeps the addresses", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "notify")
		if err := os.WriteFile(file, []byte("heartbeat https://example.com/new\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c.run(t, 0, "pager", "install", "--notify", file)
		c.expectFile(t, 1, pager.NotifyFile, "\nme@example.com\n")
		c.expectFile(t, 1, pager.NotifyFile, "\nheartbeat https://example.com/new\n")
	})

	t.Run("a pager that the run does not change stays a peer", func(t *testing.T) {
		unit, _, _ := c.Fake.FileOf(1, pager.AlertmanagerUnitFile)
		out := c.run(t, 0, "pager", "install", "--on", "pve1", "--notify", "you@example.com")
		if !strings.Contains(out, "its pager keeps the old addresses") {
			t.Errorf("pager install prints\n%s", out)
		}
		c.expectFile(t, 1, pager.AlertmanagerUnitFile, unit)
		c.expectFile(t, 1, pager.NotifyFile, "\nyou@example.com\nheartbeat https://example.com/new\n")
	})

	t.Run("different addresses are not overwritten", func(t *testing.T) {
		code, out, errs := command("setup", "-y", "-f", c.file)
		if code == 0 || !strings.Contains(out+errs, "the pagers on pve1 and pve2 have different addresses") {
			t.Errorf("exit %d\n%s%s", code, out, errs)
		}
		c.expectFile(t, 1, pager.NotifyFile, "you@example.com")
		c.expectFile(t, 3, pager.NotifyFile, "me@example.com")
	})
}
