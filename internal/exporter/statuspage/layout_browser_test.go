package statuspage

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
)

// overflowing is an expression for the elements that leave the screen, or whose content is cut off or must be scrolled.
const overflowing = `[...document.querySelectorAll("html, body *")].filter(e => {
	if (!e.checkVisibility() || e.closest("svg")) return false;
	const box = e.getBoundingClientRect(), clips = getComputedStyle(e).overflowY !== "visible";
	const holdsText = clips || e.matches("html, td, li, .tile, .box");
	return box.left < 0 || box.right > innerWidth || holdsText && e.scrollWidth > e.clientWidth + 1 || clips && e.scrollHeight > e.clientHeight + 1;
}).map(e => e.tagName + "." + e.className + " " + e.textContent.slice(0, 30))`

// readableText is an expression for the text that ends above a line of the screen. A linked name stays in its sentence.
func readableText(bottom string) string {
	return `[...document.querySelectorAll("main *:not(a.name)")].filter(e => e.checkVisibility() && getComputedStyle(e).fontSize !== "0px" &&
		e.getBoundingClientRect().bottom <= ` + bottom + `)
		.map(e => [...e.childNodes].map(n => n.nodeValue ?? (n.matches("a.name, wbr") ? n.textContent : " ")).join("")).join(" ")`
}

// TestBrowserLayout also writes pictures, if QUORATE_PICTURES names a directory: see make page-pictures.
func TestBrowserLayout(t *testing.T) {
	b := newBrowser(t)
	for name, c := range map[string]sample{
		"3-healthy":  {nodes: 3, guests: 12},
		"3-faults":   {nodes: 3, guests: 12, faults: true},
		"20-healthy": {nodes: 20, guests: 500},
		"20-faults":  {nodes: 20, guests: 500, faults: true},
	} {
		url := servePage(t, c.fullView(t, time.Now())).url
		for device, s := range map[string]screen{"desk": desk(), "phone": phone()} {
			name := name + "-" + device
			b.open(url, s)
			b.checkFirstScreen(name, c)
			if c.faults && s == phone() {
				const highest = `[...document.querySelectorAll("h3 > a")].sort((a, b) => a.offsetTop - b.offsetTop)[0].textContent`
				b.expect(highest, fmt.Sprintf("pve%d", c.nodes))
			}
			if c.nodes == 3 && c.faults && s == desk() {
				b.expect(`document.querySelector(".diagram").getBoundingClientRect().bottom < innerHeight`, "true")
			}
			b.draw(name)
			b.setScheme("dark")
			b.draw("dark/" + name)
			b.setScheme("light")
			b.checkTabs(name, allTabs, c.nodes == 3 && c.faults)
		}
	}
}

func TestBrowserHasTheMenuInOneRowInAnOutage(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, sample{nodes: 20, guests: 500, faults: true}.fullView(t, time.Now())).url, desk())
	b.expect(texts("nav a:last-child"), "Availability")
	b.expect(`new Set([...document.querySelectorAll("nav a")].map(a => a.offsetTop)).size`, "1")
}

// checkFirstScreen checks that the faults and the lost guests can be read without scrolling, and that the list of problems has them only once.
func (b *browser) checkFirstScreen(name string, c sample) {
	want := []string{"lab: healthy"}
	if c.faults {
		want = []string{"lab: NOT HEALTHY", fmt.Sprintf("pve%d is offline", c.nodes), "corosync link 1 to pve2 is down"}
		for i := c.nodes - 1; i < c.guests; i += c.nodes {
			if i%11 != 10 { // it ran
				want = append(want, fmt.Sprintf(":%d (", 100+i))
			}
		}
	}
	first, problems := b.eval(readableText("innerHeight")), b.eval(texts("h1, header li"))
	for _, text := range want {
		if !strings.Contains(first, text) {
			b.t.Errorf("%s: the first screen lacks %q", name, text)
		}
		if n := strings.Count(problems, text); n != 1 {
			b.t.Errorf("%s: the problems have %q %d times", name, text, n)
		}
	}
}

const allTabs = "Overview,Nodes,Guests,Storages,Pools,OSDs,Backups,Hardware,What-if,Alerts,History,Availability"

// checkTabs checks that the page has these tabs, separated by commas, and that each fits the screen.
func (b *browser) checkTabs(name, tabs string, draws bool) {
	b.expect(texts("nav a")+`.map(text => text.split(" ")[0])`, tabs)
	for tab := range strings.SplitSeq(tabs, ",") {
		if tab == "Availability" { // it is a page of its own
			continue
		}
		id := strings.ToLower(tab)
		b.click("nav a", tab)
		b.expect(`document.querySelector("[aria-current]").hash`, "#"+id)
		if elements := b.eval(overflowing); elements != "" {
			b.t.Errorf("%s, tab %s: these overflow: %.300q", name, tab, elements)
		}
		if strings.Contains(b.eval(`document.body.innerText`), "`") {
			b.t.Errorf("%s, tab %s: it shows Markdown", name, tab)
		}
		if draws {
			b.draw("tabs/" + name + "-" + id)
		}
	}
}

func TestBrowserLayoutOfAMorning(t *testing.T) {
	b := newBrowser(t)
	answers := []string{"vm:101 (web1)", "too old; last backup: task OK, 3d 9h ago", "backups: full in 9 days", "reboot pending", "14 updates", "pve2 lost contact with the cluster"}
	for name, c := range map[string]struct {
		sample
		want []string // on the first screen of a laptop, and without faults also of a phone
	}{
		"3":       {sample{nodes: 3, guests: 12}, answers},
		"20":      {sample{nodes: 20, guests: 500}, answers},
		"3-lost":  {sample{nodes: 3, guests: 12, faults: true}, []string{"Last backup", "now on pve1", "1d 9h ago"}},
		"20-lost": {sample{nodes: 20, guests: 500, faults: true}, []string{"Last backup"}},
	} {
		metrics, known := c.morning(time.Now())
		url := servePage(t, viewOf(told(t, metrics), time.Now(), known)).url
		for device, s := range map[string]screen{"laptop": {1440, 900}, "phone": phone()} {
			b.open(url, s)
			b.draw("morning/" + name + "-" + device)
			if elements := b.eval(overflowing); elements != "" {
				t.Errorf("%s-%s: these overflow: %.300q", name, device, elements)
			}

			if s == phone() && c.faults {
				continue
			}
			first := b.eval(readableText("innerHeight"))
			for _, text := range c.want {
				if !strings.Contains(first, text) {
					t.Errorf("%s-%s: the first screen lacks %q", name, device, text)
				}
			}
		}
	}

	b.open(servePage(t, viewOf(told(t, sample{nodes: 3, guests: 12}.metrics()), time.Now(), remembered{historyErr: history.ErrNoPrometheus})).url, screen{1440, 900})
	b.draw("morning/without-pager")
	b.expect(texts(".card p"), "unknown,no forecast; the fullest is rbd,unknown,unknown,all guests use 17.1 CPUs")
}

func TestBrowserLayoutOfAnOutage(t *testing.T) {
	b := newBrowser(t)
	for name, c := range map[string]struct {
		changes []string
		want    string
		tabs    string
	}{
		"blocked": {[]string{`ceph_pg_active{pool_id="1"} 100`, `quorate_source_up{source="qemu"} 0`}, "vm:100 (gateway1)", allTabs},
		"no-quorum": {[]string{`pve_cluster_quorum 0`, `corosync_member_up{node="pve2"} 0`, `corosync_link_connected{peer="pve2",link="0"} 0`,
			`quorate_source_up{source="pve"} 0`}, "pve1 has no quorum", strings.Replace(allTabs, "What-if,", "", 1)},
	} {
		url := servePage(t, sample{nodes: 3, guests: 12, faults: true}.fullView(t, time.Now(), c.changes...)).url
		for device, s := range map[string]screen{"desk": desk(), "tablet": {1024, 768}, "phone": phone()} {
			b.open(url, s)
			b.draw("outage/" + name + "-" + device)
			b.expect(readableText("innerHeight")+".includes("+quoted(c.want)+")", "true")
			b.checkTabs(name+"-"+device, c.tabs, false)
		}
	}
}

// draw writes a picture of the page, if pictures are wanted.
func (b *browser) draw(name string) {
	dir := os.Getenv("QUORATE_PICTURES")
	if dir == "" {
		return
	}
	clip := b.eval(`JSON.stringify({x: 0, y: 0, width: innerWidth, height: Math.min(document.documentElement.scrollHeight, 1700), scale: 1})`)
	file := filepath.Join(dir, name+".png")
	b.must(os.MkdirAll(filepath.Dir(file), 0o755))
	b.must(os.WriteFile(file, b.call("Page.captureScreenshot", `{"captureBeyondViewport":true,"clip":`+clip+`}`).Data, 0o644))
}
