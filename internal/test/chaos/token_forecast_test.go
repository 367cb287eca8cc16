package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A forecastView is the forecast in the metrics of one exporter.
type forecastView struct {
	guests    map[string]string // the outcome and the reasons, such as "stays-off LocalDisk", by ID
	tolerated map[string]float64
}

func forecastOf(t *testing.T, e *collector.Exporter) forecastView {
	families, _ := e.Scrape(t.Context(), collector.Filter{}).Gather() // never fails
	facts := collector.NewMetricSet(families)

	v := forecastView{guests: map[string]string{}, tolerated: facts.By("quorate_node_loss_tolerated", "node")}
	for s := range facts.Each("quorate_guest_failover_info") {
		v.guests[s.Label("id")] = s.Label("outcome")
	}
	for s := range facts.Each("quorate_guest_failover_issue") {
		if reason := s.Label("reason"); reason != "FailoverUnknown" {
			v.guests[s.Label("id")] += " " + reason
		}
	}
	return v
}

// differences returns where the forecast with a token is neither that of the package nor unknown.
func (v forecastView) differences(onNode forecastView) (all []string) {
	for id, got := range v.guests {
		if got != "unknown" && got != onNode.guests[id] {
			all = append(all, fmt.Sprintf("%s: %q with a token, %q with the package", id, got, onNode.guests[id]))
		}
	}
	for node, got := range v.tolerated {
		if want, isKnown := onNode.tolerated[node]; !isKnown || got != want {
			all = append(all, fmt.Sprintf("the loss of %s is tolerated: %v with a token, %v with the package", node, got, onNode.tolerated))
		}
	}
	return all
}

// A forecastRun is a site that has an exporter with a token, and the package on pve2.
type forecastRun struct {
	*tokenRun
	week   *week
	onNode *exporter
}

// forecastIsRead is the time after which an exporter with a token has all facts of a small cluster.
const forecastIsRead = time.Minute

// forecastAge is the time after which it shows an edit of an HA guest or of HA.
const forecastAge = 3 * time.Minute

// playForecast plays a site until a time. prepare runs before the first scrape, and look after each.
func playForecast(t *testing.T, site sites.Site, end time.Duration, prepare, look func(*forecastRun)) {
	b := coreAloneBundle(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(epoch()))
		k := newWeek(b, site, outsidePlain, 1, options{})
		k.stepJournals(1)
		r := &forecastRun{tokenRun: startTokenRun(t, b, k.world, k), week: k}

		var err error
		if r.onNode, err = (options{equip: k.equip}).newExporter(viewpoint{k.world, k.nodes[1]}, nil, nil); err != nil {
			t.Fatal(err)
		}
		defer r.onNode.stop()

		r.api.step(func() {
			r.api.amend = k.amendReplications
			prepare(r)
		})
		step := func() {
			k.step()
			k.replicate()
		}
		r.play(end, step, func() { look(r) })
	})
}

// compare checks that the token agrees with the package or says unknown, and returns both forecasts.
func (r *forecastRun) compare() (withToken, onNode forecastView) {
	withToken = forecastOf(r.t, r.exporter)
	onNode = forecastOf(r.t, r.onNode.Exporter)
	synctest.Wait() // the package reads the world without a lock

	for _, text := range withToken.differences(onNode) {
		r.t.Errorf("at %s, %s", r.now, text)
	}
	return withToken, onNode
}

// theGuest is the first guest of the demo. It runs on pve1.
const theGuest = "qemu/100"

// An obstacle is a change of the demo's cluster after which theGuest starts on no other node.
type obstacle struct {
	name    string
	setting string // further lines of the guest's configuration
	change  func(*sites.Site)
	reads   string // the end of a path without which a token cannot see the obstacle

	onNode    string // the forecast of the package
	isUnknown bool   // the API does not show the obstacle
}

func (o obstacle) site() sites.Site {
	s := sites.Demo(3)
	s.Files = map[string]string{}
	s.Guests[0].Config += o.setting + "\n"
	if o.change != nil {
		o.change(&s)
	}
	return s
}

func withStorage(id, kind string) func(*sites.Site) {
	return func(s *sites.Site) {
		s.Storages = append(s.Storages, sites.Storage{ID: id, Type: kind, Content: "images,iso", Size: sites.TiB})
	}
}

func withFile(name, text string) func(*sites.Site) {
	return func(s *sites.Site) { s.Files[name] = text }
}

func withPathOnPVE1(path string) func(*sites.Site) {
	return func(s *sites.Site) { s.Nodes[0].Paths = []string{path} }
}

func obstacles() []obstacle {
	const config = "/qemu/100/config"
	hasGPU := func(s *sites.Site) { s.Nodes[0].PCI = map[string]string{"0000:01:00.0": "10de:2236"} }
	othersUseGPUs := func(s *sites.Site) {
		for i := range s.Nodes {
			s.Nodes[i].PCI = map[string]string{"0000:01:00.0": "10de:2236"}
		}
		s.Guests[4].Config += "hostpci0: 0000:01:00.0\n"
		s.Guests[11].Config += "hostpci0: 0000:01:00.0\n"
	}
	isInGroup := func(s *sites.Site) {
		s.Version = "8.4"
		s.Files["ha/groups.cfg"] = "group: first\n\tnodes pve1\n\trestricted 1\n"
		s.Files["ha/resources.cfg"] = "vm: 100\n\tgroup first\n\nvm: 101\n\nvm: 102\n\nvm: 103\n\nct: 105\n\nct: 106\n\nvm: 108\n"
	}
	isInUnmigratedGroup := func(s *sites.Site) {
		isInGroup(s)
		s.Version = "9.0"
	}
	hasOwnNAS := func(s *sites.Site) {
		withStorage("nas", "nfs")(s)
		s.Files["storage.cfg"] = "rbd: rbd\n\tcontent images,rootdir\n\nnfs: nas\n\tcontent images\n\tnodes pve1\n"
	}
	hasNewerCPU := func(s *sites.Site) {
		for i := range s.Nodes[1:] {
			s.Nodes[i+1].CPU = sites.OldServers().Nodes[1].CPU
		}
	}
	isLarge := func(s *sites.Site) {
		s.Guests[0].Config += "memory: 131072\n"
		s.Nodes[0].Memory *= 2
	}

	return []obstacle{
		{name: "local disk", setting: "scsi1: lvm:vm-100-disk-1", change: withStorage("lvm", "lvmthin"), reads: "/storage", onNode: "stays-off LocalDisk"},
		{name: "pending local disk", setting: "[PENDING]\nscsi1: lvm:vm-100-disk-1", change: withStorage("lvm", "lvmthin"), reads: config, onNode: "stays-off LocalDisk"},
		{name: "no replica", setting: "scsi1: zfs:vm-100-disk-1", change: withStorage("zfs", "zfspool"), reads: "/replication", onNode: "stays-off LocalDisk"},
		{name: "storage of one node", setting: "scsi1: nas:100/vm-100-disk-1.raw", change: hasOwnNAS, reads: "/storage", onNode: "stays-off StorageMissing"},
		{name: "bridge", setting: "net1: virtio,bridge=vmbr1", change: withPathOnPVE1("/sys/class/net/vmbr1"), reads: "/network", onNode: "stays-off BridgeMissing"},
		{name: "local image", setting: "ide2: local:iso/a.iso,media=cdrom", change: withPathOnPVE1("/var/lib/vz/template/iso/a.iso"), reads: "/content", onNode: "stays-off FileMissing"},
		{name: "PCI device", setting: "hostpci0: 0000:01:00.0", change: hasGPU, reads: "/hardware/pci", onNode: "stays-off DeviceMissing"},
		{name: "PCI device in use", setting: "hostpci0: 0000:01:00.0", change: othersUseGPUs, reads: "/qemu/111/config", onNode: "may-not-start DeviceMissing"},
		{name: "threads", setting: "cores: 512", reads: config, onNode: "stays-off CPUMissing"},
		{name: "CPU type", setting: "cpu: x86-64-v3", change: hasNewerCPU, reads: "/nodes/pve1/status", onNode: "stays-off CPUMissing"},
		{name: "machine version", setting: "machine: pc-q35-10.0", reads: "/machines", onNode: "stays-off QEMUTooOld"},
		{name: "memory", change: isLarge, reads: config, onNode: "may-not-start NotEnoughMemory"},
		{name: "HA group", change: isInGroup, reads: "/cluster/ha/groups", onNode: "stays-off NoAllowedNode"},
		{name: "HA group after an upgrade", change: isInUnmigratedGroup, reads: "/cluster/ha/groups", onNode: "stays-off NoAllowedNode"},
		{
			name: "node affinity", reads: "/cluster/ha/rules", onNode: "stays-off NoAllowedNode",
			change: withFile("ha/rules.cfg", "node-affinity: first\n\tresources vm:100\n\tnodes pve1\n\tstrict 1\n"),
		},
		{
			name: "resource affinity", reads: "/cluster/ha/resources", onNode: "stays-off NoAllowedNode",
			change: withFile("ha/rules.cfg", "resource-affinity: apart\n\tresources vm:100,vm:102,vm:103\n\taffinity negative\n"),
		},
		{
			name: "mapping", setting: "hostpci0: mapping=gpu", onNode: "stays-off DeviceMissing", isUnknown: true,
			change: withFile("mapping/pci.cfg", "gpu\n\tmap id=10de:2236,node=pve1,path=0000:01:00.0\n"),
		},
		{name: "disk of the node", setting: "scsi1: /dev/disk/by-id/ata-1", change: withPathOnPVE1("/dev/disk/by-id/ata-1"), onNode: "stays-off LocalPath", isUnknown: true},
		{name: "image on a NAS", setting: "ide2: nas:iso/deleted.iso,media=cdrom", change: withStorage("nas", "nfs"), onNode: "unknown", isUnknown: true},
	}
}

// wantNoYes checks that the token promises neither the start of theGuest nor that pve1 may fail.
func (r *forecastRun) wantNoYes(v forecastView) {
	if strings.HasPrefix(v.guests[theGuest], "starts") || v.tolerated["pve1"] == 1 {
		r.t.Errorf("at %s, the forecast is %v", r.now, v)
	}
}

func TestATokenFindsWhyAGuestCannotStartElsewhere(t *testing.T) {
	testkit.Slow(t)
	for _, o := range obstacles() {
		t.Run(o.name, func(t *testing.T) {
			asksNoStorage := func(r *forecastRun) {
				r.api.fault = func(_ *node, path string) error {
					if strings.HasPrefix(path, "/nodes/") && strings.Contains(path, "/storage") && !strings.HasSuffix(path, "/storage/local/content") {
						r.t.Errorf("the exporter asks for %s, which can hang", path)
					}
					return nil
				}
			}

			playForecast(t, o.site(), forecastIsRead, asksNoStorage, func(r *forecastRun) {
				withToken, onNode := r.compare()
				r.wantNoYes(withToken)
				if r.now < forecastIsRead {
					return
				}

				want := o.onNode
				if o.isUnknown {
					want = "unknown"
				}
				if withToken.guests[theGuest] != want || onNode.guests[theGuest] != o.onNode {
					r.t.Errorf("got %q with a token and %q with the package, want %q and %q", withToken.guests[theGuest], onNode.guests[theGuest], want, o.onNode)
				}

				_, head := r.page()
				if isNamed := strings.Contains(head, "vm:100 (mail)"); isNamed == o.isUnknown {
					r.t.Errorf("the page says: %s", head)
				}
			})
		})
	}
}

// failPath lets each request whose path has a suffix fail. The caller must hold the lock of the API.
func (r *forecastRun) failPath(suffix string, err error) {
	r.api.fault = func(_ *node, path string) error {
		if strings.HasSuffix(path, suffix) {
			return err
		}
		return nil
	}
}

func failedReads() map[string]error {
	return map[string]error{
		"is refused": refusal(http.StatusForbidden, "Permission check failed"),
		"fails":      refusal(http.StatusInternalServerError, "got an error"),
		"hangs":      errHangs,
	}
}

func TestATokenPromisesNoStartIfAReadFails(t *testing.T) {
	testkit.Slow(t)
	for _, o := range where(obstacles(), func(o obstacle) bool { return !o.isUnknown }) {
		for how, err := range failedReads() {
			t.Run(o.name+" "+how, func(t *testing.T) {
				playForecast(t, o.site(), forecastIsRead, func(r *forecastRun) { r.failPath(o.reads, err) }, func(r *forecastRun) {
					withToken, _ := r.compare()
					r.wantNoYes(withToken)
				})
			})
		}
	}
}

func TestTheForecastWithATokenIsThatOfThePackageInOrdinaryClusters(t *testing.T) {
	testkit.Slow(t)
	for _, c := range []struct {
		site    sites.Site
		unknown []string
	}{
		{site: sites.Demo(3)},
		{site: sites.MiniPCs(), unknown: []string{"lxc/103"}}, // it needs a device file
		{site: sites.OldServers()},
		{site: sites.Company()},
	} {
		t.Run(c.site.Name, func(t *testing.T) {
			const end = 12 * time.Minute // each fact is read twice
			playForecast(t, c.site, end, func(*forecastRun) {}, func(r *forecastRun) {
				withToken, onNode := r.compare()
				unknown := where(slices.Sorted(maps.Keys(onNode.guests)), func(id string) bool { return cmp.Or(withToken.guests[id], "unknown") == "unknown" })
				if r.now >= 2*forecastIsRead && (!slices.Equal(unknown, c.unknown) || len(withToken.tolerated) == 0) {
					r.t.Fatalf("at %s, %q are unknown, want %q: %v", r.now, unknown, c.unknown, withToken)
				}
			})
		})
	}
}

// Each read of the forecast works at first. After it has ended for good, its old answer must not count.
func TestATokenForgetsTheOldFactsOfTheForecast(t *testing.T) {
	testkit.Slow(t)
	for path, within := range map[string]time.Duration{
		"/cluster/ha/rules":   forecastAge,
		"/qemu/100/config":    forecastAge,
		"/nodes/pve2/network": 11 * time.Minute,
		"/ceph/crush":         17 * time.Minute,
	} {
		for how, err := range failedReads() {
			t.Run(path+" "+how, func(t *testing.T) {
				playForecast(t, sites.Demo(3), forecastIsRead+within, func(*forecastRun) {}, func(r *forecastRun) {
					if r.now != forecastIsRead && r.now != forecastIsRead+within {
						return
					}

					withToken, _ := r.compare()
					if saysYes := withToken.tolerated["pve1"] == 1; saysYes != (r.now == forecastIsRead) {
						r.t.Errorf("at %s, the forecast is %v", r.now, withToken)
					}
					r.wantHeadline("healthy")
					r.api.step(func() { r.failPath(path, err) })
				})
			})
		}
	}
}

func TestATokenHasNoForecastFromBeforeAPauseOfTheScrapes(t *testing.T) {
	testkit.Slow(t)
	playForecast(t, sites.Demo(3), forecastIsRead, func(*forecastRun) {}, func(r *forecastRun) {
		if r.now < forecastIsRead {
			return
		}
		if v := forecastOf(r.t, r.exporter); len(v.tolerated) != 3 {
			r.t.Fatalf("before the pause, the forecast is %v", v)
		}

		// The configuration of HA is read again first. The other facts are still old then.
		r.api.step(func() {
			r.api.fault = func(_ *node, path string) error {
				if strings.HasSuffix(path, "/config") {
					return errHangs
				}
				return nil
			}
			r.now += time.Hour
		})
		time.Sleep(time.Hour)
		for range 3 {
			r.wantNoYes(forecastOf(r.t, r.exporter))
			time.Sleep(5 * time.Second)
		}
	})
}

func TestATokenSeesADiskThatHasMovedToALocalStorage(t *testing.T) {
	testkit.Slow(t)
	for name, c := range map[string]struct {
		task   string
		within time.Duration
	}{
		"with a task": {"qmmove", 2 * usualInterval},
		"by an edit":  {"", forecastAge},
	} {
		t.Run(name, func(t *testing.T) {
			moves := func(r *forecastRun) {
				g := r.guests[0]
				r.after(forecastIsRead+tick, func() {
					described := r.week.described[g]
					described.Config += "scsi0: lvm:vm-100-disk-0\n"
					r.week.described[g] = described
					if c.task != "" {
						r.endTask(g.node, c.task, g, "OK")
					}
				})
			}

			site := obstacle{change: withStorage("lvm", "lvmthin")}.site()
			playForecast(t, site, forecastIsRead+c.within, moves, func(r *forecastRun) {
				wanted := map[time.Duration]string{forecastIsRead: "starts", forecastIsRead + c.within: "stays-off LocalDisk"}
				if want, isChecked := wanted[r.now]; isChecked && forecastOf(r.t, r.exporter).guests[theGuest] != want {
					r.t.Errorf("at %s, want %q: %v", r.now, want, forecastOf(r.t, r.exporter))
				}
			})
		})
	}
}

func TestOneGuestWhoseReadHangsCostsATokenNoOtherForecast(t *testing.T) {
	testkit.Slow(t)
	hangs := func(r *forecastRun) { r.failPath("/qemu/100/config", errHangs) }
	playForecast(t, sites.Demo(3), forecastIsRead, hangs, func(r *forecastRun) {
		withToken, onNode := r.compare()
		onNode.guests[theGuest] = "unknown"
		if r.now == forecastIsRead && !maps.Equal(withToken.guests, onNode.guests) {
			r.t.Errorf("got %v, want %v", withToken.guests, onNode.guests)
		}
	})
}

func TestTheForecastWithATokenFollowsFaults(t *testing.T) {
	testkit.Slow(t)
	for name, fault := range map[string]func(*world){
		"a node loses power": func(w *world) { w.cutPower(w.nodes[2], never) },
		"an OSD is dead":     func(w *world) { w.breakUnit(w.nodes[2], unitOSD, unitDead) },
		"a monitor is dead":  func(w *world) { w.breakUnit(w.nodes[2], unitMon, unitDead) },
	} {
		t.Run(name, func(t *testing.T) {
			begin := func(r *forecastRun) { r.after(forecastIsRead+tick, func() { fault(r.world) }) }
			playForecast(t, sites.Demo(3), 6*time.Minute, begin, func(r *forecastRun) {
				withToken, onNode := forecastOf(r.t, r.exporter), forecastOf(r.t, r.onNode.Exporter)
				synctest.Wait()
				for node, tolerated := range withToken.tolerated {
					if want, isKnown := onNode.tolerated[node]; !isKnown || tolerated != want {
						r.t.Errorf("at %s, got %v with a token, and %v with the package", r.now, withToken.tolerated, onNode.tolerated)
					}
				}
				if r.now > 2*forecastIsRead {
					r.wantNoYes(withToken)
				}
			})
		})
	}
}

func TestTheForecastCostsATokenFewRequests(t *testing.T) {
	testkit.Slow(t)
	var mu sync.Mutex
	requests := map[string]int{}
	count := func(_ *node, path string) error {
		mu.Lock()
		defer mu.Unlock()
		requests[requestKind(path)]++
		return nil
	}

	const begin = 2 * time.Minute
	playForecast(t, sites.Demo(3), begin+time.Hour, func(*forecastRun) {}, func(r *forecastRun) {
		if r.now == begin {
			r.api.step(func() { r.api.fault = count })
		}
	})
	t.Log(requests)

	// In an hour, with 3 nodes, and 12 guests of which 7 are under HA.
	for path, most := range map[string]int{
		"/cluster/ha/resources":        24,
		"/cluster/ha/rules":            24,
		"/cluster/ha/groups":           0,
		"/cluster/options":             24,
		"/storage":                     24,
		"/nodes/NODE/status":           3*6 + 3, // one of each node is for its version
		"/nodes/NODE/network":          3 * 6,
		"/nodes/NODE/hardware/pci":     0,
		"/nodes/NODE/ceph/crush":       4,
		"/nodes/NODE/qemu/VMID/config": 5*24 + 9*2,
		"/nodes/NODE/lxc/VMID/config":  2*24 + 3*2,
	} {
		if got := requests[path]; got > most || got < most/2 {
			t.Errorf("%s is read %d times, want %d to %d", path, got, most/2, most)
		}
	}
}
