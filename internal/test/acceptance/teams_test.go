package acceptance

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// startPhone runs a mock of ntfy that shows the priority before the title. It also returns its address for a notify file.
func startPhone(t *testing.T, name string) (*chat, string) {
	phone := startChat(t, name, `{"id": "a"}`, func(r *http.Request, body []byte) (string, error) {
		text, err := showInNtfy(r, body)
		return r.FormValue("priority") + " " + text, err
	})
	return phone, strings.Replace(phone.url, "http://", "ntfy://", 1) + "/topic?scheme=http"
}

// startAlertmanagerFor runs the configuration that `quorate connect` writes for a notify file, and returns its address.
func startAlertmanagerFor(t *testing.T, notifyFile string) string {
	t.Helper()
	addresses, err := notify.ParseNotify(notifyFile)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	merged, err := ammerge.Merge([]byte("route: {receiver: default}\nreceivers: [{name: default}]\n"),
		ammerge.Choice{Core: true, Delivery: &ammerge.Delivery{Addresses: addresses}}, dir)
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range merged.Templates {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, amtemplate.Files()[name], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return startAlertmanagerOnMonitor(t, string(merged.Text))
}

// wantOnly checks that each message has one of some titles, and that no title has come twice.
func (c *chat) wantOnly(t *testing.T, titles ...string) {
	t.Helper()
	titles = slices.Clone(titles)
	for _, message := range c.messages() {
		i := slices.IndexFunc(titles, func(title string) bool { return regexp.MustCompile("^(" + title + ")\n").MatchString(message) })
		if i < 0 {
			t.Errorf("%s also gets:\n%s", c.name, message)
			continue
		}
		titles = slices.Delete(titles, i, i+1)
	}
}

func TestTwoTeamsAndTheAdministratorEachGetTheirMessages(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	const failsOver, fillsUp, isNotSaved = 103, 101, 102
	site := newTokenSite(t, pvesim.Options{Nodes: 3, HAPace: 2, Version: pvesim.V93}, 0)
	guests := []pvesim.Guest{
		{VMID: fillsUp, Node: 1, Name: "web-cache", Tags: "prod;Web"},
		{VMID: isNotSaved, Node: 2, Name: "shop-mail", Pool: "shop"},
		{VMID: failsOver, Node: 3, Name: "shop-db", Pool: "shop", Tags: "webshop"},
		{VMID: 104, Node: 3, Name: "other-ci", Tags: "web-ci"},
	}
	for i := range 100 {
		guests = append(guests, pvesim.Guest{VMID: 200 + i, Node: 3, Name: fmt.Sprint("web-", i), Tags: "web;www", MemoryBytes: 16 << 20, CPU: 0.001})
	}
	for _, g := range guests {
		if err := site.AddVM(g); err != nil {
			t.Fatal(err)
		}
	}
	if err := site.AddHAResource(pvesim.HAResource{SID: "vm:103"}); err != nil {
		t.Fatal(err)
	}
	site.SetConfig(fillsUp, "agent", "1")
	site.SetFileSystems(fillsUp, pvesim.FileSystem{MountPoint: "/", Type: "ext4", Used: 100 << 20, Size: 100 << 20})
	site.Advance(3 * time.Minute) // an agent is not asked earlier
	site.startExporter(t)

	admin, toAdmin := startPhone(t, "the administrator")
	web, toWeb := startPhone(t, "the team web")
	shop, toShop := startPhone(t, "the team shop")
	alertmanager := startAlertmanagerFor(t, toAdmin+"\ntag:web "+toWeb+"\ntag:www "+toWeb+"\npool:shop "+toShop)
	_, forTeams, _ := strings.Cut(readExample(t, "../alerts/core-teams.yaml"), "\ngroups:")
	job := strings.NewReplacer("rule_files: [core.yaml]\n", "", "localhost:9921", strings.TrimPrefix(site.exporter.url, "http://")).Replace(site.job)
	site.prometheus = prom.Direct(startMailingPrometheus(t, readExample(t, "../alerts/core.yaml")+forTeams, job, alertmanager), "")
	site.awaitSeries(t, `count(quorate_guest_owner_info) == 104 and on () pve_ha_state{id="qemu/103", state="started"} == 1`)

	const (
		diskFull     = `urgent CRITICAL pve: File system / in vm:101 \(web-cache\) is full`
		diskFills    = `low WARNING pve: File system / in vm:101 \(web-cache\) is nearly full` // after its wait
		backupFailed = `low WARNING pve: A backup on node pve2 failed`
		nodeDown     = `urgent CRITICAL pve: Node pve3 is offline in the cluster`
		webLost      = `urgent CRITICAL pve: vm:2\d\d \(web-\d+\) was lost with node pve3; nothing restarts it \(and 99 more\)`
		shopLost     = `urgent CRITICAL pve: vm:103 \(shop-db\) was lost with node pve3; HA restarts it`
		noFailover   = `urgent CRITICAL pve: Failover of vm:103 from pve3 failed`
	)
	site.AddTask(2, "vzdump", "102", "root@pam", "job errors", 0, 0,
		"INFO: Starting Backup of VM 102 (qemu)", "ERROR: Backup of VM 102 failed - no space left on device")
	web.await(t, diskFull)
	shop.await(t, backupFailed)

	site.FailStart("vm:103", true)
	if err := site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	web.await(t, webLost)
	shop.await(t, shopLost)
	shop.await(t, noFailover)
	for _, title := range []string{diskFull, backupFailed, nodeDown, noFailover} {
		admin.await(t, title)
	}
	admin.wantOnly(t, diskFull, diskFills, backupFailed, nodeDown, noFailover)
	web.wantOnly(t, diskFull, diskFills, webLost)
	shop.wantOnly(t, backupFailed, shopLost, noFailover)

	if err := site.SetNodeDown(3, false); err != nil {
		t.Fatal(err)
	}
	site.awaitSeries(t, `quorate_remote_node_up{node="pve3"} == 1`)
	for i := range 100 {
		site.StartGuest(200 + i)
	}
	const webIsBack = `urgent No longer reported: "pve: vm:2\d\d \(web-\d+\) was lost with node pve3.*" \(and 99 more\)`
	web.await(t, webIsBack)
	web.await(t, diskFills)
	admin.await(t, diskFills)
	web.wantOnly(t, diskFull, diskFills, webLost, webIsBack)
	shop.wantOnly(t, backupFailed, shopLost, noFailover)

	for team, foreign := range map[*chat]string{web: `shop-|other-|vm:10[234]`, shop: `web-|other-|vm:(10[14]|2\d\d)`} {
		if name := regexp.MustCompile(foreign).FindString(strings.Join(team.messages(), "\n")); name != "" {
			t.Errorf("%s reads of another guest: %s", team.name, name)
		}
	}
}
