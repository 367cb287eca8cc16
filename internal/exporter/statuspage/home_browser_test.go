package statuspage

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const guestNames = "#guests td:first-child"

func desk() screen  { return screen{1280, 720} }
func phone() screen { return screen{390, 844} }

// A servedPage is a status page whose content a test can change. Without a view, it answers with an error.
type servedPage struct {
	url  string
	view atomic.Pointer[view]
	hang sync.Mutex // while it is locked, requests wait
}

func servePage(t *testing.T, v view) *servedPage {
	t.Helper()
	h, err := newHome(Config{})
	if err != nil {
		t.Fatal(err)
	}
	p := &servedPage{}
	p.view.Store(&v)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p.hang.Lock()
		defer p.hang.Unlock()
		if v := p.view.Load(); v != nil {
			h.write(w, *v)
			return
		}
		http.Error(w, "timeout", http.StatusServiceUnavailable)
	}))
	t.Cleanup(server.Close)
	p.url = server.URL
	return p
}

func TestBrowserSortsByValue(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, sample{nodes: 3, guests: 5, faults: true}.view(t, time.Now())).url, desk())
	b.click("nav a", "Guests")
	b.expect(texts(guestNames), "vm:102 (db1),vm:100 (gateway1),vm:103 (mail1),vm:101 (web1),ct:104 (dns1)")
	// 256.0 MiB is less than 1.2 GiB. 102 has no value, and is last in both directions.
	b.click("th button", "Memory")
	b.expect(texts(guestNames), "vm:103 (mail1),vm:101 (web1),ct:104 (dns1),vm:100 (gateway1),vm:102 (db1)")
	b.expect(texts("th[aria-sort=descending]"), "Memory")
	b.click("th button", "Memory")
	b.expect(texts(guestNames), "vm:100 (gateway1),ct:104 (dns1),vm:101 (web1),vm:103 (mail1),vm:102 (db1)")
	b.click("th button", "Guest")
	b.expect(texts(guestNames), "vm:100 (gateway1),vm:101 (web1),vm:102 (db1),vm:103 (mail1),ct:104 (dns1)")
}

func TestBrowserSearchesAndFilters(t *testing.T) {
	b := newBrowser(t)
	page := servePage(t, sample{nodes: 12, guests: 24}.view(t, time.Now()))
	b.open(page.url, desk())
	b.search("WEB1")
	b.expect(texts(".list h2"), "Guests,Backups,History")
	b.expect(texts(guestNames), "vm:101 (web1)")
	b.expect(texts("details div")+".length", "2") // the match is in a fold
	b.expect(texts(`nav a[href="#guests"]`), "Guests 1 of 24")
	b.search("ct  pve10")
	b.expect(texts(guestNames), "ct:109 (db2)")
	for _, form := range []string{"vm:101", "qemu/101", "101", "vm:101 (web1)"} {
		b.search("lxc/109")
		b.expect(texts(guestNames), "ct:109 (db2)")
		b.search(form)
		b.expect(texts(guestNames), "vm:101 (web1)")
	}
	b.search("<no such guest>")
	b.expect(texts(".tab, #nothing"), "No row matches the search.")
	b.search("")

	b.click("nav a", "Guests")
	b.choose("#guests select[name=Node]", "pve1") // and not pve10
	b.expect(texts(guestNames), "vm:100 (gateway1),vm:112 (wiki2)")
	b.choose("#guests select[name=Node]", "")
	b.choose("#guests select[name=State]", "stopped")
	b.expect(texts(guestNames), "vm:121 (gateway4),vm:110 (mail2)")
	b.click("nav a", "Overview")
	b.expect(texts(".list"), "")
	b.expect(`document.querySelector("h3 a[data-page]").href`, strings.Replace(page.url, "127.0.0.1", "pve2", 1)+"/")
	b.search("vm:103")
	b.expect(`[...document.querySelectorAll("#guests td:first-child a")].map(a => a.href)`, page.url+"/?guest=vm:103,https://pve1:8006/#v1:0:=qemu%2F103")
}

func TestBrowserAsksLessOftenWhileThePastIsLoading(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, sample{nodes: 3}.view(t, time.Now())).url, desk())
	const delays = `(() => {
		const charts = document.querySelector(".past-charts");
		const delay = isLoading => (charts.toggleAttribute("data-loading", isLoading), Math.round(refreshDelay()));
		return [...Array(8).fill(true), false, true, false].map(delay);
	})()`
	b.expect(delays, "700,1050,1575,2363,3544,5316,7973,10000,10000,700,10000")
}

func TestBrowserFoldsTheHistory(t *testing.T) {
	b := newBrowser(t)
	now := time.Now()
	v := sample{nodes: 3}.view(t, now)
	events := sampleEvents(now)
	events[3].Lasts = true
	v.Lists[len(v.Lists)-1] = historyTable(events, nil, now)
	b.open(servePage(t, v).url+"/#history", desk())
	rows := texts("#history td:last-child")
	b.expect(rows+`.map(text => text.slice(0, 3))`, "119,118,117,116,115,114,113,112,111,110,109,108,107,106,105,100")
	b.click("button", "Show 5 more")
	b.expect(rows+".length", "21")
	b.expect(texts("details div")+".length", "2") // they name guests
	b.click("summary small", "effects")
	b.expect(texts("details div")+".length", "0")
	b.choose("#history select[name=Alert]", "critical")
	b.expect(rows+".length", "1")
}

func TestBrowserRefreshKeepsWhatTheReaderChose(t *testing.T) {
	b := newBrowser(t)
	now := time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)
	page := servePage(t, sample{nodes: 20, guests: 500}.view(t, now))
	b.open(page.url+"/#guests", phone())
	b.click("th button", "Guest")
	b.click("th button", "Guest")
	b.choose("#guests select[name=Type]", "VM")
	b.search("web")
	b.eval(`scrollTo(0, 700)`)
	const chosen = `[scrollY, document.activeElement.id, document.activeElement.value,
		document.querySelector("#guests select").value]`
	b.expect(chosen, "700,search,web,VM")
	b.expect(texts(guestNames)+".slice(0, 2)", "vm:598 (web72),vm:591 (web71)")

	page.view.Store(new(sample{nodes: 20, guests: 506}.view(t, now.Add(time.Minute))))
	b.expect(texts("h1 + p"), "seen from pve1, Wed 2026-03-04 12:01:00 UTC")
	b.expect(texts(guestNames)+".slice(0, 2)", "vm:605 (web73),vm:598 (web72)")
	b.expect(chosen, "700,search,web,VM")

	const outdated = `[document.title, document.getElementById("old").checkVisibility()]`
	page.view.Store(nil)
	b.expect(outdated, "OUTDATED: lab,true")
	page.view.Store(new(sample{nodes: 20, guests: 506, faults: true}.view(t, now.Add(2*time.Minute))))
	b.expect(outdated, "NOT HEALTHY: lab,false")
	b.expect(texts("h1"), "lab: NOT HEALTHY")
}

func TestBrowserSearchesAndSortsAllRowsOfALongTable(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, sample{nodes: 20, guests: 5000}.view(t, time.Now())).url+"/#guests", desk())
	const rows = `document.querySelectorAll("#guests tbody tr").length`
	b.expect(rows, "200")
	b.expect(texts(".more"), "Show 4800 more")
	b.click("th button", "Guest")
	b.search("vm:5098")
	b.expect(texts(guestNames), "vm:5098 (gateway715)")
	b.search("ct:")
	b.expect(texts(`nav a[href="#guests"], .more`), "Guests 1000 of 5000,Show 800 more")
	b.click("th button", "Guest")
	b.expect(texts(guestNames)+"[0]", "ct:5099 (web715)")
	b.click("button", "Show 800 more")
	b.expect(rows, "1000")
	b.search("vm:")
	b.expect(rows, "200")
}

func TestBrowserFoldsNoFaultyGuest(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, sample{nodes: 3, guests: 900, faults: true}.view(t, time.Now())).url+"/#guests", desk())
	const faulty = `document.querySelectorAll("#guests tbody tr:has(.critical, .warning, .unknown)").length`
	b.expect(faulty, "273") // of the 300 guests on the dead node, 27 were off
	b.click("th button", "Guest")
	b.expect(faulty, "273")
	b.search("ct:")
	b.expect(faulty, "55")
	b.search("vm:")
	b.expect(faulty, "218")
}

// A wall display can change its tab sooner than the exporter of a faulty cluster answers.
func TestBrowserKeepsAResponseThatArrivesInAHiddenTab(t *testing.T) {
	b := newBrowser(t)
	page := servePage(t, sample{nodes: 3, guests: 5}.view(t, time.Now()))
	b.open(page.url, desk())
	func() {
		page.hang.Lock()
		defer page.hang.Unlock()
		b.eval(`restart()`)
		b.call("Target.createTarget", `{"url":"about:blank"}`)
		b.expect("document.visibilityState", "hidden")
		page.view.Store(new(sample{nodes: 3, guests: 5, faults: true}.view(t, time.Now())))
	}()
	b.expect(texts("#updating, h1"), "Updating. The values are outdated.,lab: NOT HEALTHY")
	b.expect("document.title", "paused: lab")
}

func TestBrowserShowsNoOldStateAsCurrentAfterAPause(t *testing.T) {
	b := newBrowser(t)
	page := servePage(t, sample{nodes: 3, guests: 5}.view(t, time.Now()))
	b.open(page.url, desk())
	state := `[document.visibilityState, document.title, getComputedStyle(document.querySelector("main")).filter, ` + texts("#old, #updating") + `]`
	const paused = "paused: lab,grayscale(1),Updating. The values are outdated."
	// resume makes the page ask again, and checks it while it waits for the response.
	resume := func(cause func()) {
		page.hang.Lock()
		defer page.hang.Unlock()
		cause()
		b.expect(state, "visible,"+paused)
	}
	b.expect(state, "visible,healthy: lab,none,")

	b.call("Target.createTarget", `{"url":"about:blank"}`)
	b.expect(state, "hidden,"+paused)
	page.view.Store(new(sample{nodes: 3, guests: 5, faults: true}.view(t, time.Now())))
	b.eval(`setTimeout(() => window.waited = true, refreshEvery + 2000)`)
	b.expect("window.waited", "true")
	b.expect(texts("h1"), "lab: healthy") // it has not asked
	resume(func() { b.call("Page.bringToFront", `{}`) })
	b.expect(state, "visible,NOT HEALTHY: lab,none,")

	// The computer was suspended for an hour, and the exporter has failed.
	page.view.Store(nil)
	resume(func() { b.eval(`Date.now = () => new Date().getTime() + 3600e3`) })
	b.expect(state, "visible,OUTDATED: lab,grayscale(1),The exporter does not answer. The values below are outdated. Try the page of pve2.")
}

func TestBrowserWithoutJavaScriptShowsAllTables(t *testing.T) {
	b := newBrowser(t)
	b.call("Emulation.setScriptExecutionDisabled", `{"value":true}`)
	b.open(servePage(t, sample{nodes: 3, guests: 5}.view(t, time.Now())).url, desk())
	b.expect(texts(".list h2, #search"), "Nodes,Guests,Storages,OSDs,Backups,What-if,Alerts,History")
	b.expect(texts(".box, #history tbody tr")+".length", "24")
}
