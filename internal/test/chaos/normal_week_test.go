package chaos

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/paneltext"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

const untidyFile = `alerts:
  ContainerDiskNearFull:
    overrides:
      - {guests: [107], threshold: 95}
  DiskWearOut:
    overrides:
      - {disks: [pve2-nvme0n1], threshold: 95}
  StorageUnavailable:
    except: {storages: [nas-archive]}
  GuestNotBackedUp:
    except: {tags: [lab]}
spareNodes: [pve5]
`

func settingsOf(t *testing.T, file string) normal.Settings {
	t.Helper()
	settings, err := alertconfig.ReadSettings("alerts.yaml", []byte(file))
	if err != nil {
		t.Fatalf("%v in\n%s", err, file)
	}
	return settings
}

// untidySite has five nodes without Ceph, of which the last has no guests. One SSD is worn, and no job saves the VM 110.
func untidySite() sites.Site {
	s := sites.Demo(5)
	s.Guests = where(s.Guests, func(g sites.Guest) bool { return g.Node != 4 })
	for i := range s.Nodes {
		s.Nodes[i].Disks = []sites.Disk{{Device: "nvme0n1", Model: "SSD", Size: sites.TiB, PercentUsed: 12}}
	}
	s.Nodes[1].Disks[0].PercentUsed = 90

	s.Storages[1].Type = "nfs"
	s.Storages = append(s.Storages, sites.Storage{ID: "nas-archive", Type: "nfs", Content: "backup,images", Size: sites.TiB})

	s.Jobs = slices.Clone(s.Jobs)
	s.Jobs[0].VMIDs = nil
	for _, g := range s.Guests {
		if g.VMID != 110 {
			s.Jobs[0].VMIDs = append(s.Jobs[0].VMIDs, g.VMID)
		}
	}
	return s
}

// An untidyRun is a cluster with five faults that its owner knows, watched with a token.
type untidyRun struct {
	*restartRun
	token *tokenRun

	containerUse float64
	tags         string // of the VM without a backup job
}

func playUntidy(t *testing.T, file string, plan func(*week), check func(*untidyRun)) {
	c := restartCase{site: untidySite, before: func(r *restartRun) {
		if err := r.week.planBackups(); err != nil {
			t.Fatal(err)
		}
		plan(r.week)
		r.after(2*time.Minute, func() { r.powerDown(r.nodes[4], func() {}) })
	}}

	c.play(t, coreAloneBundle(t), tokenWay, func(r *restartRun) {
		u := &untidyRun{restartRun: r, token: r.exporters.(*tokenExporter).token, containerUse: 0.92, tags: "lab"}
		u.token.settings = settingsOf(t, file)
		u.token.job.Name = metricname.DefaultNames().NodeJob // a panelReader has no menu Job
		u.token.api.step(func() {
			u.token.api.addLoad = u.untidy
			u.token.api.amend = nil
		})
		r.alerts.core.rules = r.rules
		check(u)
	})
}

func (u *untidyRun) untidy(all []pve.Resource) {
	for i, r := range all {
		switch {
		case r.Storage == "nas-archive":
			all[i].Status = "unknown"
			all[i].MaxDisk = pve.Int{}
			all[i].Disk = pve.Int{}
		case r.VMID.V == 107 && r.Status == "running":
			all[i].MaxDisk = known(8 * sites.GiB)
			all[i].Disk = known(int64(u.containerUse * float64(8*sites.GiB)))
		case r.VMID.V == 110:
			all[i].Tags = pve.Text(u.tags)
		}
	}
}

func (u *untidyRun) wantQuietAndGreen() {
	for _, a := range u.alerts.fired {
		u.t.Errorf("at %s: %s fires", a.at, a.subject())
	}

	headline, head := u.token.page()
	if headline != "healthy" || strings.Count(head, "|line ") != 5 || strings.Contains(head, "matches nothing") {
		u.t.Errorf("the page says: %s", head)
	}

	panels := panelReader{engine: u.token.engine, now: u.origin.Add(u.now + 2*time.Second), span: time.Minute}
	texts := panels.texts(u.t, usualInterval, "cluster", "guests")
	for panel, text := range texts {
		if strings.Contains(text, "(red)") || strings.Contains(text, "(orange)") {
			u.t.Errorf("the panel %s shows %s", panel, text)
		}
	}
	for _, difference := range texts.Differences(paneltext.Texts{"cluster: Guests down": "0 (green)"}) {
		u.t.Error(difference)
	}
}

// wantMessagesWhenWorse lets one state after the other get worse.
func (u *untidyRun) wantMessagesWhenWorse() {
	worsen := func(alert string, readAfter time.Duration, change func()) {
		if u.missing([]string{alert}) == nil {
			u.t.Errorf("%s fires too early", alert)
		}
		u.after(tick, change)
		u.playUnscraped(readAfter)
		u.wantFiring([]string{alert}, restartFiresWithin)
	}

	worsen("ContainerDiskNearFull lxc/107", 0, func() { u.containerUse = 0.96 })
	worsen("GuestNotBackedUp", 0, func() { u.tags = "production" })
	worsen("GuestStorageLost", 0, func() {
		g := u.guests[1]
		described := u.week.described[g]
		described.Config += "scsi5: nas-archive:101/vm-101-disk-5.raw,size=1G\n"
		u.week.described[g] = described
		u.changes++
	})
	worsen("DiskWearOut pve2", 12*time.Hour, func() { u.week.site.Nodes[1].Disks[0].PercentUsed = 96 })
	worsen("NodeDown pve5", 0, func() {
		spare := u.nodes[4]
		spare.unpowered = false
		u.boot(spare)
		u.after(10*time.Minute, func() { u.cutPower(spare, never) })
	})
}

// untidyFor is longer than the waits of all five alerts.
const untidyFor = 70 * time.Minute

func TestAnUntidyClusterSendsFiveWarningsWithoutItsFile(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	playUntidy(t, "", func(*week) {}, func(u *untidyRun) {
		u.wantFiring([]string{"ContainerDiskNearFull", "DiskWearOut", "StorageUnavailable", "GuestNotBackedUp", "NodeNotBack"}, untidyFor)

		_, head := u.token.page()
		for _, lines := range []string{
			"- {guests: [107], threshold: 95}", "- {disks: [pve2-nvme0n1 on pve2], threshold: 93}", "except: {storages: [nas-archive]}",
			"except: {guests: [110]}", "spareNodes: [pve5]",
		} {
			if !strings.Contains(head, lines) {
				t.Errorf("the page lacks the lines %q: %s", lines, head)
			}
		}

		u.token.settings = settingsOf(t, untidyFile)
		u.playFor(2 * time.Minute)
		u.token.wantHeadline("healthy")
		for _, a := range u.alerts.active {
			t.Errorf("%s still fires 2 minutes after its excuse", a.subject())
		}
	})
}

func TestAnUntidyClusterIsQuietUntilItGetsWorse(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	playUntidy(t, untidyFile, func(*week) {}, func(u *untidyRun) {
		u.playFor(untidyFor / 2)
		u.restart()
		u.playFor(untidyFor / 2)
		u.wantQuietAndGreen()
		u.wantMessagesWhenWorse()
	})
}

func TestAnUntidyWeekIsQuietUntilItGetsWorse(t *testing.T) {
	testkit.ReleaseOnly(t)
	plan := func(k *week) {
		k.planFullMemory()
		k.after(on(time.Monday, 16), func() { k.move(k.guests[0]) })
		k.after(on(time.Thursday, 13), k.rebootBackupTarget)
		k.after(on(time.Sunday, 12), k.collectGarbage)
		for i, n := range k.nodes[:4] {
			k.after(on(time.Wednesday, 17)+time.Duration(i)*10*time.Minute, func() { k.updatePackages(n, func() {}) })
		}
	}

	playUntidy(t, untidyFile, plan, func(u *untidyRun) {
		u.playFor(cmp.Or(*until, wholeWeek))
		u.wantQuietAndGreen()
		u.wantMessagesWhenWorse()
	})
}

// An alert would end and fire again if a label changed, also after a restart of the exporter.
func TestAnAlertKeepsTheLabelsOfItsGuest(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := restartCase{alerts: []string{"GuestDown team-web web-shop"}, begin: func(r *restartRun) { r.endProcess(r.plainGuest(), false) }}
	c.before = func(r *restartRun) { r.headroom.tags, r.headroom.resourcePool = "team-web", "web-shop" }

	for _, w := range []way{tokenWay, packageWay} {
		t.Run(string(w), func(t *testing.T) {
			c.play(t, coreAloneBundle(t), w, func(r *restartRun) {
				r.playUntilAllFire()
				firing := r.alerts.firing()
				r.after(tick, func() {
					r.headroom.tags, r.headroom.resourcePool = "look;team-web", "other"
					r.plainGuest().name = "renamed"
				})
				r.playFor(2 * time.Minute)
				r.restart()
				r.wantLasting(firing)
				if len(r.alerts.fired) != 1 {
					t.Errorf("%d alerts have fired, want one", len(r.alerts.fired))
				}
			})
		})
	}
}
