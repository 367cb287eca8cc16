package statuspage_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/exporter/statuspage"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const tokenTabs = "Overview,Nodes,Guests,Storages,Pools,OSDs,Backups,Hardware,What-if"

// The colors of the light theme.
const (
	orange = "rgb(173, 90, 0)"
	red    = "rgb(197, 34, 31)"
)

// A replay serves pages that a site has made. A browser cannot run on the clock of the site.
type replay struct {
	url  string
	page atomic.Pointer[string]
}

func serve(t *testing.T, page string) *replay {
	r := &replay{}
	r.page.Store(&page)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, *r.page.Load()) // the browser may be gone
	}))
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

// pageAfter returns the status page at the end of a story.
func (c shape) pageAfter(t *testing.T, story func(*site)) (page string) {
	c.play(t, func(s *site) {
		story(s)
		page = s.get("/")
	})
	return page
}

// inColor is an expression for the first lines of the visible elements of a selector whose text has a color.
func inColor(selector, color string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].filter(e => e.checkVisibility() && getComputedStyle(e).color === %q)
		.map(e => e.textContent.split("\n")[0]).join("|")`, selector, color)
}

// runbooksOf is an expression for the name of the runbook that each element of a selector links to.
func runbooksOf(selector string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.querySelector("small a").href.split("/").pop())`, selector)
}

func addFiveWarnings(s *site) {
	s.must(s.AddVM(pvesim.Guest{VMID: 200, Node: 1, Name: "olap", MemoryBytes: 105 * gib, UsedBytes: 105 * gib, Tags: "no-backup"}))
	s.must(s.AddVM(pvesim.Guest{VMID: 201, Node: 2, Name: "cache", Container: true, MemoryBytes: gib, UsedBytes: 910 << 20, Tags: "no-backup"}))
	s.must(s.SetDisk(3, pvesim.Disk{Dev: "/dev/sdb", Serial: "S4X9", Health: "FAILED"}))
	s.FillStorage("backups", 8000*gib, 7400*gib, 0)

	end := time.Now().Add(5 * 24 * time.Hour).Unix()
	certificates := fmt.Sprintf(`{"data":[{"filename":"pveproxy-ssl.pem","notbefore":%d,"notafter":%d}]}`, end-90*86400, end)
	s.Inject(pvesim.Rule{Path: "/nodes/pve4/certificates/info", Status: http.StatusOK, Body: certificates})
}

func TestBrowserColorsFiveWarningsWithAToken(t *testing.T) {
	b := statuspage.NewBrowser(t)
	page := serve(t, shape{nodes: 5, guests: 15, prepare: addFiveWarnings}.pageAfter(t, func(*site) {}))
	for _, device := range []string{"phone", "desk"} {
		b.Open(page.url, device)
		b.Draw("token/warnings-" + device)
		b.CheckTabs("token-warnings-"+device, tokenTabs)
		b.Expect(inColor("h1", orange), "lab: healthy, but with 5 warnings") // also on the last tab
	}

	b.Click("nav a", "Overview")
	b.Expect(runbooksOf("header li.warning"), "StorageNearFull,DiskFailing,NodeMemoryLow,ContainerMemoryLow,NodeCertificateExpires")
	b.Expect(inColor("header li", orange)+`.split("|").length`, "5")
	wantParts(t, b.FirstScreen(), "serial S4X9, read ")
	b.Expect(statuspage.Texts(".tile.warning h2"), "Nodes,Guests")
	b.Expect(statuspage.Texts(".box.warning h3 > a"), "pve1,pve3,pve4")
	b.Expect(statuspage.Texts(".box .marks a.warning"), "ct:201 (cache)")
	b.Expect(`getComputedStyle(document.querySelector(".box .warning .bar")).backgroundImage.includes("`+orange+`")`, "true")
	b.Expect(statuspage.Texts("nav a.warning")+`.map(text => text.split(" ")[0])`, "Nodes,Guests,Storages,Hardware")

	for tab, want := range map[string]string{
		"Nodes":    "Faults,Memory,Faults,Faults",
		"Guests":   "Faults,Memory",
		"Storages": "State,Used",
		"Hardware": "State",
	} {
		b.Click("nav a", tab)
		b.Expect(`[...document.querySelectorAll("td")].filter(e => getComputedStyle(e).color === "`+orange+`").map(e => e.dataset.label)`, want)
	}
}

func TestBrowserKeepsALossOfQuorumWithAToken(t *testing.T) {
	b := statuspage.NewBrowser(t)
	var healthy, dark string
	smallCluster().play(t, func(s *site) {
		healthy = s.get("/")
		s.loseQuorum()
		s.stop()
		s.startExporter()
		dark = s.get("/")
	})

	page := serve(t, healthy)
	for _, device := range []string{"phone", "desk"} {
		page.page.Store(&healthy)
		b.Open(page.url, device)
		b.Draw("token/healthy-" + device)
		b.Expect(statuspage.Texts("h1"), "lab: healthy")

		page.page.Store(&dark)
		b.Eval("restart()")
		b.Expect(inColor("h1", red), "lab: NOT HEALTHY")
		b.Draw("token/no-answer-" + device)
		wantParts(t, b.FirstScreen(), "no node answers", "vm:100 (mail)", "Last known state, at 02:04:00", "no node that answers has quorum")
		b.Expect(runbooksOf("header li, .past div")+".slice(1, 3)", "ClusterUnreachable,ClusterQuorumLost")
		b.Expect(statuspage.Texts("main .ok:not(figcaption *)"), "")
		b.CheckTabs("token-no-answer-"+device, "Overview,Nodes,Guests,Storages,Pools,OSDs,Backups,Hardware")
	}

	b.Click("nav a", "Guests")
	b.Expect(statuspage.Texts("#guests tbody tr")+"[0]", "vm:100 (mail)pve1may be off")
}

func TestBrowserLinksAFailedFailoverWithAToken(t *testing.T) {
	b := statuspage.NewBrowser(t)
	page := serve(t, smallCluster().pageAfter(t, func(s *site) {
		s.FailStart("vm:102", true)
		s.must(s.SetNodeDown(3, true))
		s.run(6 * time.Minute)
	}))

	for _, device := range []string{"phone", "desk"} {
		b.Open(page.url, device)
		b.Draw("token/failed-failover-" + device)
		wantParts(t, b.Eval(inColor("header li", red)), "failover of vm:102 (db) from pve3 failed")
		wantParts(t, b.Eval(runbooksOf("header li")), "NodeDown", "HAFailoverFailed", "CephOSDDown")
		b.Expect(statuspage.Texts("#migrations section"), "")

		b.Click("nav a", "Guests")
		b.Expect(runbooksOf("header li[data-each-tab]"), "HAFailoverFailed")
		b.Expect(inColor("#guests td", red), "HA error|node is offline")
	}
}

func TestBrowserShowsALostNodeAmong500GuestsWithAToken(t *testing.T) {
	b := statuspage.NewBrowser(t)
	var healthy, lost, back, later string
	shape{nodes: 20, guests: 500}.play(t, func(s *site) {
		healthy = s.get("/")
		s.must(s.SetNodeDown(10, true))
		s.run(time.Minute)
		lost = s.get("/")

		s.run(3 * time.Minute)
		s.must(s.SetNodeDown(10, false))
		s.run(90 * time.Second)
		back = s.get("/")
		s.StartGuest(129) // the first of those that are off
		s.run(time.Minute)
		later = s.get("/")
	})

	page := serve(t, healthy)
	b.Open(page.url, "desk")
	b.Draw("token/20-healthy-desk")
	b.Expect(statuspage.Texts(".tile[href] :is(p, small)"), "12 guests stay off,at worst, if pve1 fails")
	b.Click(".tile[href]", "Node loss")
	b.Expect(statuspage.Texts("#what-if summary")+"[9]", "the cluster survives, but 12 guests stay off")
	b.Search("pve1") // and not pve10
	b.Click("nav a", "Nodes")
	b.Expect(statuspage.Texts("#nodes td:first-child"), "pve1")
	b.Search("vm:129")
	b.Click("nav a", "What-if")
	b.Expect(statuspage.Texts("#what-if td:first-child"), "pve10")
	wantParts(t, b.Eval(statuspage.Texts("#what-if details div")), "vm:129 (", "stays off: it is not under HA", "vm:109 (proxy) starts on ")

	page.page.Store(&lost)
	for _, device := range []string{"phone", "desk"} {
		b.Open(page.url, device)
		b.Draw("token/20-lost-" + device)
		wantParts(t, b.FirstScreen(), "lab: NOT HEALTHY", "pve10 is offline", "13 HA guests", "12 guests without HA", "vm:109 (proxy)")
		b.CheckTabs("token-20-lost-"+device, tokenTabs)
	}

	page.page.Store(&back)
	b.Open(page.url, "desk")
	off := statuspage.Texts("header li") + `.filter(text => text.includes(" does not run")).map(text => text.slice(3, 6))`
	b.Click("header button", "11 more of this kind")
	b.Expect(off, "129,169,209,249,289,329,369,409,449,489,529,569")
	page.page.Store(&later)
	b.Eval("restart()")
	b.Expect(off, "169,209,249,289,329,369,409,449,489,529,569")
}

// It also writes a picture of the README, if QUORATE_README_PICTURES names a directory: see make pictures.
func TestBrowserShowsALostNodeAsInTheReadme(t *testing.T) {
	b := statuspage.NewBrowser(t)
	page := serve(t, shape{nodes: 5, guests: 15}.pageAfter(t, func(s *site) {
		s.must(s.SetNodeDown(3, true))
		s.run(time.Minute)
	}))

	for _, device := range []string{"phone", "desk"} {
		b.Open(page.url, device)
		b.Draw("token/5-lost-" + device)
		wantParts(t, b.FirstScreen(), "lab: NOT HEALTHY", "pve3 is offline", "HA restarts them in about", "osd.4, osd.5 on pve3 are down")
		b.Expect(statuspage.Texts(".tile.unknown, header .unknown"), "")
		b.Expect(statuspage.Texts(".lost > span"), "task OK, 54m 0s ago,task OK, 54m 0s ago,task OK, 54m 0s ago")
		b.CheckTabs("token-5-lost-"+device, tokenTabs)
	}
	b.Expect(statuspage.Texts("#what-if details div")+".slice(0, 3)", "the Ceph monitors would lose quorum: 1 of 3 would remain, and 2 are needed,"+
		"Ceph: data is NOT available until the cause above is corrected,ct:110 (ldap) stays off")

	if dir := os.Getenv("QUORATE_README_PICTURES"); dir != "" {
		b.Open(page.url, "desk")
		b.DrawTop(filepath.Join(dir, "node-down.png"), "figure")
	}
}
