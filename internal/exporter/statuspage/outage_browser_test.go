package statuspage

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

func TestBrowserShowsNoOldVerdictOfADeadNode(t *testing.T) {
	b := newBrowser(t)
	page := servePage(t, sample{nodes: 3, guests: 5}.view(t, time.Now()))
	b.open(page.url, phone())
	b.expect(texts("h1, #old"), "lab: healthy")

	alive := page.view.Swap(nil)
	b.eval(`restart()`)
	b.expect(texts("#old, h1"), "The exporter does not answer. The values below are outdated. Try the page of pve2, pve3.,lab: OUTDATED, state unknown")
	b.expect(`document.querySelector("#old a").href`, strings.Replace(page.url, "127.0.0.1", "pve2", 1)+"/")
	b.draw("outage/dead-node-phone")
	b.click("nav a", "Guests")
	b.expect(texts(".list h2, h1"), "lab: OUTDATED, state unknown,Guests")

	page.view.Store(alive)
	b.eval(`restart()`)
	b.expect(texts("h1, #old"), "lab: healthy")
}

func TestBrowserSearchesAllRowsAfterAClickInTheDiagram(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, sample{nodes: 3, guests: 5}.view(t, time.Now())).url, desk())
	const osdNames = "#osds td:first-child"

	b.click(".marks a", "osd.1")
	b.expect(texts(osdNames), "osd.1")
	b.eval(`history.back()`)
	b.expect(texts(`nav a[href="#osds"], .list`), "OSDs 6")
	b.click(".marks a", "osd.1")
	b.expect(texts(osdNames), "osd.1")
	b.search("osd.4")
	b.expect(texts(osdNames), "osd.4")

	// The overview does not show the menus, so its search does not keep what they had.
	b.search("")
	b.click("nav a", "Guests")
	b.choose("#guests select[name=Node]", "pve1")
	b.click("nav a", "Overview")
	b.expect(texts(".list"), "")
	b.search("web1")
	b.expect(texts(guestNames), "vm:101 (web1)")
}

func TestBrowserKeepsSearchAndOrderAfterAVisitOfAnotherPage(t *testing.T) {
	b := newBrowser(t)
	page := servePage(t, sample{nodes: 3, guests: 21}.view(t, time.Now()))
	b.open(page.url+"/#guests", desk())
	b.search("web")
	b.click("th button", "Guest")
	b.click("th button", "Guest")
	const want = "vm:115 (web3),vm:108 (web2),vm:101 (web1)"
	b.expect(texts(guestNames), want)

	b.eval(`addEventListener("unload", () => {})`) // the browser then loads the page again, as it can at any time
	b.open(page.url+"/runbooks/NodeDown", desk())
	b.expect(`search.value`, "")
	b.eval(`(window.left = true, history.back())`)
	b.expect(`!window.left && document.readyState + location.hash`, "complete#guests")
	if got := b.eval(texts(guestNames) + `+ " " + search.value`); got != want+" web" { // at once, and not only after a refresh
		t.Errorf("the page shows %q", got)
	}
}

func TestBrowserFoldsTheProblemsOfManyNodes(t *testing.T) {
	b := newBrowser(t)
	b.open(servePage(t, largeOutage(t)).url, desk())
	b.draw("outage/large-desk")
	b.expect(`document.querySelector(".tiles").getBoundingClientRect().bottom < innerHeight`, "true")

	unreached := texts("header li") + `.filter(text => text.includes(" is not reached")).length`
	b.expect(unreached, "1")
	b.click("header button", "10 more nodes are not reached")
	b.expect(unreached, "11")
}

func TestBrowserShowsAFailedFailoverOnEachTabOfAPhone(t *testing.T) {
	b := newBrowser(t)
	v := sample{nodes: 3, guests: 5}.view(t, time.Now())
	down := cluster.Problem{Code: cluster.NodeDown, Severity: cluster.Critical, Subject: "pve2", Text: "pve2 is offline", Runbook: "/runbooks/NodeDown"}
	v.Problems = []cluster.Problem{
		down,
		{Code: cluster.HAFailoverFailed, Severity: cluster.Critical, Cause: down.AsCause(), Text: "failover failed"},
		{Code: cluster.CephOSDDown, Severity: cluster.Warning, Cause: down.AsCause(), Text: "osd.2 is down"},
	}
	b.open(servePage(t, v).url+"/#nodes", phone())
	b.draw("outage/other-tab-phone")
	b.expect(texts("header li, header li small a")+`.map(text => text.split("\n")[0])`, "pve2 is offline,runbook,failover failed,runbook")
	b.expect(`document.querySelector("header li a").search`, "?node=pve2")
}

func TestBrowserShowsThePageWithOnlyAToken(t *testing.T) {
	b := newBrowser(t)
	page := servePage(t, remoteView(t, savedAt(100, 96400), `pve_up{id="node/pve3"} 0`))
	for device, s := range map[string]screen{"desk": desk(), "phone": phone()} {
		b.open(page.url, s)
		b.draw("token/" + device)
		for _, text := range []string{"lab: NOT HEALTHY", "seen from the API", "pve3 is offline", "vm:102 (db1)"} {
			b.expect(readableText("innerHeight")+".includes("+quoted(text)+")", "true")
		}
		b.checkTabs("token-"+device, "Overview,Nodes,Guests,Storages,Pools,OSDs,Backups,What-if", false)
	}

	b.click("nav a", "Overview")
	b.search("web1")
	b.expect(texts(guestNames), "vm:101 (web1)")

	page.view.Store(nil)
	b.eval(`restart()`)
	b.expect(texts("#old, h1"), "The exporter does not answer. The values below are outdated. Check the cluster in Proxmox VE.,lab: OUTDATED, state unknown")
}
