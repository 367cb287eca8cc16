package nodefacts_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestTheFactsOfANode(t *testing.T) {
	for _, version := range []pvesim.Version{pvesim.V84, pvesim.V92} {
		t.Run(string(version), func(t *testing.T) {
			s := newSite(t, pvesim.Options{Version: version})
			s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "DEGRADED"})
			s.sim.SetThinPools(2, pvesim.ThinPool{Group: "pve", Name: "data", MetadataPercent: 83})
			s.sim.FailService(2, "pve-ha-crm")
			s.run("systemctl stop pvescheduler")
			s.play(2 * time.Minute)

			want(t, "ZFS", fmt.Sprint(s.ZFSPools.Recent()), "map[pve2:[{rpool degraded}]]")
			want(t, "thin pools", fmt.Sprint(s.ThinPools.Recent()), "map[pve2:[{pve/data 0.83}]]")
			want(t, "services", fmt.Sprint(s.Services.Recent()),
				"map[chrony:map[pve2:running] pve-ha-crm:map[pve2:failed] pve-notify-worker:map[] pvescheduler:map[pve2:stopped] pvestatd:map[]]")
			want(t, "requests that need Proxmox VE 9.3", s.requests("apt/update")+s.requests("services/pve-notify-worker/state"), 0)
		})
	}
}

func TestANodeWithoutZFSIsNoError(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.RemoveZFS(2)
	s.play(20 * time.Minute)
	want(t, "the source", s.source(nodefacts.OfDisks), "up")
	want(t, "requests", s.requests("disks/zfs"), 1)
}

// The manual calculates the cost for Proxmox VE from these numbers.
func TestTheRequestsOfAQuietHour(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
	s.scrape(15 * time.Second)
	s.scrape(15 * time.Second)
	before := len(s.sim.Calls())
	for range 240 {
		s.scrape(15 * time.Second)
	}

	counts := map[string]int{}
	for _, call := range s.sim.Calls()[before:] {
		if path := strings.TrimPrefix(call.Path, "/nodes/pve2/"); path == "hosts" || strings.HasPrefix(path, "disks") || strings.HasPrefix(path, "services") {
			counts[path]++
		}
	}
	want(t, "requests", fmt.Sprint(counts), "map[disks/lvmthin:6 disks/zfs:12 hosts:12 "+
		"services/chrony/state:6 services/pve-ha-crm/state:12 services/pve-notify-worker/state:6 services/pvescheduler/state:6]")
}

// Many people without HA turn its daemons off.
func TestAStoppedManagerIsReadOftenOnlyIfHAHasGuests(t *testing.T) {
	members := pve.Members{Nodes: []pve.Member{{Name: "pve2"}}}
	for haState, requests := range map[string]int{"started": 10, "": 2} {
		s := newSite(t, pvesim.Options{})
		s.run("systemctl stop pve-ha-crm")
		resources := []pve.Resource{{Type: "node", Node: "pve2", HAState: "online"}, {Type: "qemu", Node: "pve1", HAState: haState}}
		s.node.UsesHA = nodefacts.Nodes(members, resources, nil)[0].UsesHA
		s.play(10 * time.Minute)
		want(t, "requests with the HA state "+haState, s.requests("services/pve-ha-crm/state"), requests)
	}
}

func TestARestartWakesNoDiskAndKeepsItsHealth(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	for range 3 {
		s.play(3 * time.Minute)
		s.restart()
		want(t, "the disks are known at once", len(s.Disks.Recent()["pve2"]) > 0, true)
	}
	want(t, "requests", s.requests("disks/list"), 1)

	s.play(time.Minute)
	s.scrape(12 * time.Hour)
	want(t, "requests after 12 hours", s.requests("disks/list"), 2)

	s.node.Uptime = 1
	s.play(2 * time.Minute)
	want(t, "requests after a boot", s.requests("disks/list"), 3)
}

func TestAReadingOfANodeThatIsNotAskedStaysButIsNotRecent(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "DEGRADED"})
	s.play(2 * time.Minute)
	s.node.Silent = true
	s.scrape(time.Hour)

	last := s.ZFSPools.Last()["pve2"]
	want(t, "pools", len(last.Value), 1)
	want(t, "recent", last.IsRecent, false)
}

// fixedAPI has the data of each path below the node.
type fixedAPI map[string]string

func (a fixedAPI) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	path, _, _ = strings.Cut(strings.TrimPrefix(path, "/nodes/pve2/"), "?")
	return json.Unmarshal([]byte(a[path]), out)
}

// attributes returns the answer to disks/smart for a SATA disk. Each attribute is "NAME VALUE RAW".
func attributes(all ...string) string {
	var rows []string
	for _, a := range all {
		f := strings.Fields(a)
		rows = append(rows, fmt.Sprintf(`{"name": %q, "value": %s, "raw": %q}`, f[0], f[1], f[2]))
	}
	return `{"attributes": [` + strings.Join(rows, ",") + `]}`
}

// For a pool that has failed, lvs gives no usage, and Proxmox VE makes 0 of that.
func TestAThinPoolWithoutUsageIsUnknownAndKeepsItsFault(t *testing.T) {
	api := fixedAPI{"disks/lvmthin": `[{"vg": "pve", "lv": "data", "lv_state": "a", "metadata_size": 1000, "metadata_used": 0}]`}
	for before, wanted := range map[float64]string{0.4: "[]", 0.99: "[{pve/data 0.99}]"} {
		pools, err := nodefacts.ThinPools().Read(t.Context(), api, "pve2", []nodefacts.ThinPool{{Name: "pve/data", Metadata: before}})
		want(t, "the error", err, nil)
		want(t, fmt.Sprint("after ", before), fmt.Sprint(pools), wanted)
	}
}

func TestTheHealthAndTheWearOfADisk(t *testing.T) {
	const a400 = `"type": "ssd", "model": "KINGSTON_SA400S37960G", "health": "PASSED", "wearout": `
	attribute := attributes("Media_Wearout_Indicator 2 2")
	failed := []nodefacts.Disk{{Path: "/dev/sdb", Serial: "A", Failing: new(true), Wear: new(0.9)}}
	for _, tt := range []struct {
		name, row, details string
		last               []nodefacts.Disk
		want               string
	}{
		{"SATA", `"type": "ssd", "health": "PASSED", "wearout": 93`, attributes("Percent_Lifetime_Remain 93 7"), nil, "false 0.07"},
		{"SATA without details", `"type": "ssd", "health": "PASSED", "wearout": 3`, "", nil, "false null"},
		{"SATA that no longer gives details", `"type": "ssd", "health": "PASSED", "wearout": 3`, "", failed, "false 0.9"},
		{"A400 that counts upwards", a400 + "14", attributes("SSD_Life_Left 14 86"), nil, "false 0.14"},
		{"new A400", a400 + "0", attributes("SSD_Life_Left 0 100"), nil, "false 0"},
		{"worn A400", a400 + "95", attributes("SSD_Life_Left 95 5"), nil, "false 0.95"},
		{"other Phison", `"type": "ssd", "health": "PASSED", "wearout": 100`, attributes("SSD_Life_Left 100 9", "Bad_Blk_Ct_Erl/Lat 100 0/3"), nil, "false 0.91"},
		{"Silicon Motion", `"type": "ssd", "health": "PASSED", "wearout": 100`, attributes("Remaining_Lifetime_Perc 100 8", "TLC_Writes_32MiB 100 7"), nil, "false 0.92"},
		{"UV400", `"type": "ssd", "model": "KINGSTON_SUV400S37240G", "health": "PASSED", "wearout": 1`, attributes("SSD_Life_Left 1 99"), nil, "false 0.99"},
		{"unknown family", `"type": "ssd", "health": "PASSED", "wearout": 14`, attributes("SSD_Life_Left 14 86"), nil, "false null"},
		{"unknown family with equal values", `"type": "ssd", "health": "PASSED", "wearout": 9`, attributes("SSD_Life_Left 9 9"), nil, "false 0.91"},
		{"unknown family without a raw value", `"type": "ssd", "health": "PASSED", "wearout": 10`, attributes("SSD_Life_Left 10 0"), nil, "false 0.9"},
		{"SAS with decimals", `"type": "ssd", "health": "OK", "wearout": 87.5`, "", nil, "false 0.125"},
		{"SAS", `"type": "hdd", "health": "OK", "wearout": "N/A"`, "", nil, "false null"},
		{"RAID volume", `"health": "UNKNOWN", "wearout": "N/A"`, "", nil, "null null"},
		{"SMART is off", `"health": "SMART Disabled"`, "", nil, "null null"},
		{"failing SATA", `"type": "hdd", "health": "FAILED!"`, "", nil, "true null"},
		{"failing SAS", `"health": "DATA CHANNEL IMPENDING FAILURE GENERAL HARD DRIVE FAILURE [asc=5d, ascq=30]"`, "", nil, "true null"},
		{"read-only NVMe", `"type": "nvme", "health": "FAILED!"`, `{"text": "Critical Warning:    0x08\n"}`, nil, "true null"},
		{"hot NVMe", `"type": "nvme", "health": "FAILED!"`, `{"text": "Critical Warning:    0x02\n"}`, nil, "false null"},
		{"worn NVMe", `"type": "nvme", "health": "FAILED!", "wearout": -20`, `{"text": "Critical Warning:    0x04\n"}`, nil, "false 1.2"},
		{"NVMe without details", `"type": "nvme", "health": "FAILED!"`, "", nil, "true null"},
		{"attribute that falls", `"type": "ssd", "model": "INTEL_SSDSC2", "health": "PASSED", "wearout": 2`, attribute, nil, "false 0.98"},
		{"attribute that may rise", `"type": "ssd", "model": "WDC_WDS500", "health": "PASSED", "wearout": 2`, attribute, nil, "false null"},
		{"failing disk that no longer answers", `"health": "UNKNOWN"`, "", failed, "true 0.9"},
	} {
		api := fixedAPI{"disks/list": `[{"devpath": "/dev/sda", "serial": "A", "osdid-list": null, ` + tt.row + `}]`, "disks/smart": tt.details}
		disks, err := nodefacts.Disks().Read(t.Context(), api, "pve2", tt.last)
		if err != nil {
			t.Fatal(tt.name, err)
		}
		failing, _ := json.Marshal(disks[0].Failing)
		wear, _ := json.Marshal(disks[0].Wear)
		want(t, tt.name, fmt.Sprintf("%s %s", failing, wear), tt.want)
	}
}

func TestAnExporterOnANodeAsksForManagersOnlyIfItIsNoStandby(t *testing.T) {
	for _, tt := range []struct {
		name, master string
		runs         bool
		want         string
	}{
		{"a standby", "pve3", true, "map[pve1:running]"},
		{"the master", "pve1", true, "map[pve1:running pve2:failed pve3:running]"},
		{"its manager may be dead", "pve3", false, "map[pve1:running pve2:failed]"},
		{"without HA", "", false, "map[]"},
	} {
		s := newSite(t, pvesim.Options{})
		s.sim.FailService(2, "pve-ha-crm")
		nodes := []nodefacts.Node{{Name: "pve1", Online: true}, {Name: "pve2", Online: true}, {Name: "pve3", Online: true}}

		local := nodefacts.NewLocal(s.api, "pve1", func() bool { return tt.runs }, time.Now, slog.New(slog.DiscardHandler))
		local.SetMaster(tt.master)
		local.Services(nodes)
		local.Round(t.Context())
		want(t, tt.name, fmt.Sprint(local.Services(nodes)[pve.UnitHAManager]), tt.want)
	}
}
