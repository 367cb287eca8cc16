package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/smallpng"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A picture is the exporter's page as a browser shows it.
type picture struct {
	name          string
	width, height int
	dark          bool
}

// TestPictures writes the pictures of the status page into the directory QUORATE_PICTURES, and the message of the
// same incident into chapter 3: see make pictures.
func TestPictures(t *testing.T) {
	dir := os.Getenv("QUORATE_PICTURES")
	if dir == "" {
		t.Skip("QUORATE_PICTURES names no directory for the pictures")
	}
	browser, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v (Debian package chromium)", err)
	}

	c := newCheckout(t)
	t.Cleanup(func() { c.run("make demo-down", 0) })
	draw := func(page string, p picture, want ...string) {
		c.waitForPage(page, want...)
		c.must(p.draw(t.Context(), browser, page, filepath.Join(dir, p.name+".png"), t.TempDir()))
	}

	page := c.addressOf("status page of pve1", c.run(start("--port 0"), 0))
	message := c.run("bin/quorate-lab messages --until 'pve3 is down'", 0, "CRITICAL")
	draw(page, picture{"node-down-package", 1280, 695, false}, "alert NodeDown fires")
	draw(page, picture{"node-down-phone", 390, 1160, true}, "alert NodeDown fires")
	c.writeMessageOfTheManual(strings.ReplaceAll(message, page, "http://127.0.0.1:19921/"))

	page = c.addressOf("status page of pve1", c.run(start("--port 0 --healthy"), 0))
	draw(page, picture{"healthy", 1280, 695, false}, "lab: healthy")

	c.run("bin/quorate-lab fault quorum-lost", 0)
	draw(page, picture{"no-quorum", 1280, 600, false}, "has no quorum", "Ceph does not answer")
}

func (c checkout) waitForPage(url string, want ...string) {
	c.Helper()
	testkit.Poll{Every: time.Second, Limit: pageLimit}.Eventually(c.T, func() error {
		page := c.get(url, http.StatusOK)
		for _, part := range want {
			if !strings.Contains(page, part) {
				return fmt.Errorf("%s lacks %q", url, part)
			}
		}
		return nil
	})
}

// writeMessageOfTheManual replaces the manual's message with the one in the output of `quorate-lab messages`.
func (c checkout) writeMessageOfTheManual(output string) {
	c.Helper()
	_, message, _ := strings.Cut(output, messageStart)
	text := strings.Replace(c.page(messageFile), c.blockOfPage(messageFile, messageStart), messageStart+strings.TrimSpace(message)+"\n", 1)
	c.must(os.WriteFile(messageFile, []byte(text), 0o644))
}

func (p picture) draw(ctx context.Context, browser, url, file, profile string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	raw := filepath.Join(profile, "raw.png")
	scheme := 1
	if p.dark {
		scheme = 0
	}
	out, err := exec.CommandContext(ctx, browser, "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--hide-scrollbars",
		"--user-data-dir="+profile, fmt.Sprintf("--blink-settings=preferredColorScheme=%d", scheme),
		fmt.Sprintf("--window-size=%d,%d", p.width, p.height), "--screenshot="+raw, url).CombinedOutput()
	if err != nil {
		return fmt.Errorf("chromium: %w: %s", err, out)
	}

	text, err := os.ReadFile(raw)
	if err != nil {
		return err
	}
	return smallpng.Write(file, text)
}
