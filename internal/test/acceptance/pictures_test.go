package acceptance

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

// A picture is the exporter's page as a browser shows it.
type picture struct {
	name          string
	width, height int
	dark          bool
}

// TestLabPictures writes the pictures of docs/ into the directory QUORATE_PICTURES: see make pictures.
func TestLabPictures(t *testing.T) {
	dir := os.Getenv("QUORATE_PICTURES")
	if dir == "" {
		t.Skip("QUORATE_PICTURES names no directory for the pictures")
	}
	browser, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("%v (Debian package chromium)", err)
	}

	l := newLab(t, lab.Options{Nodes: 3, Ceph: true, PVE: true, Pager: true, BackedUp: true})
	listUpdates(t, l, 1)
	listUpdates(t, l, 2, "pve-docs", "pve-manager", "qemu-server")
	listUpdates(t, l, 3)
	page := startPaging(t, l, 1).exporters[0]

	for _, s := range []struct {
		fault    string
		says     []string // what the page has to say before it is drawn; Ceph notices a lost node later than corosync
		pictures []picture
	}{
		{
			says:     []string{": healthy", "Recent backups: 8 guests", "no backup job", "3 updates"},
			pictures: []picture{{"healthy", 1280, 760, false}},
		},
		{
			fault:    "node-down 3",
			says:     []string{"pve3 is offline", "HEALTH_WARN", "on pve3 are down", "placement groups are degraded", "alert NodeDown fires"},
			pictures: []picture{{"node-down", 1280, 679, false}, {"node-down-phone", 390, 1160, true}},
		},
		{
			fault:    "node-down 2",
			says:     []string{"has no quorum", "Ceph does not answer"},
			pictures: []picture{{"no-quorum", 1280, 600, false}},
		},
	} {
		if s.fault != "" {
			words := strings.Fields(s.fault)
			if err := l.Inject(t.Context(), words[0], words[1:]...); err != nil {
				t.Fatal(err)
			}
		}
		polling.Eventually(t, func() error {
			resp, err := http.Get(page.url + "/")
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			text, err := io.ReadAll(resp.Body)
			for _, want := range s.says {
				if err == nil && !strings.Contains(string(text), want) {
					err = fmt.Errorf("the page does not say %q: %s", want, text)
				}
			}
			return err
		})
		for _, p := range s.pictures {
			if err := p.draw(t.Context(), browser, page.url, filepath.Join(dir, p.name+".png"), t.TempDir()); err != nil {
				t.Error(err)
			}
		}
	}
}

// listUpdates writes the result of Proxmox VE's daily check for updates on a node. An overlay keeps the file out of the machine's /var/lib.
func listUpdates(t *testing.T, l *lab.Lab, node int, packages ...string) {
	t.Helper()
	var rows []string
	for _, name := range packages {
		rows = append(rows, fmt.Sprintf(`{"Package":%q}`, name))
	}

	const script = `mkdir -p "$1/files/pve-manager" "$1/work"
mount -t overlay -o "lowerdir=/var/lib,upperdir=$1/files,workdir=$1/work" lab /var/lib
echo "$2" >/var/lib/pve-manager/pkgupdates`
	overlay := filepath.Join(l.NodeDir(node), "var-lib")
	if _, err := l.Run(t.Context(), node, "sh", "-ec", script, "sh", overlay, "["+strings.Join(rows, ",")+"]"); err != nil {
		t.Fatal(err)
	}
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
	drawn, err := png.Decode(bytes.NewReader(text))
	if err != nil {
		return err
	}
	var small bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&small, fewColours(drawn)); err != nil {
		return err
	}
	return os.WriteFile(file, small.Bytes(), 0o644)
}

// fewColours keeps the 256 colours that are most often there: the page has a dozen, and the edges of letters.
func fewColours(from image.Image) image.Image {
	count := map[color.Color]int{}
	for y := range from.Bounds().Dy() {
		for x := range from.Bounds().Dx() {
			count[from.At(x, y)]++
		}
	}
	all := slices.SortedFunc(maps.Keys(count), func(a, b color.Color) int { return count[b] - count[a] })
	palette := color.Palette(all[:min(len(all), 256)])
	nearest := map[color.Color]uint8{}
	for c := range count {
		nearest[c] = uint8(palette.Index(c))
	}
	to := image.NewPaletted(from.Bounds(), palette)
	for y := range from.Bounds().Dy() {
		for x := range from.Bounds().Dx() {
			to.SetColorIndex(x, y, nearest[from.At(x, y)])
		}
	}
	return to
}
