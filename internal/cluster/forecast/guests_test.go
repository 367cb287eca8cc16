package forecast

import (
	"io/fs"
	"maps"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// crowded has three nodes with 16 GiB, of which 5 GiB are used. Each has six HA guests with 4 GiB.
func crowded(kind, config string, used int64) cluster.State {
	s := clustertest.WithGuest("", nil)
	s.Ceph = &cluster.Ceph{Absent: true}
	s.HA.Services = nil
	var all []pve.Guest
	for i := range 18 {
		n := &s.Nodes[i%3]
		n.Memory = 16 << 30
		n.MemoryUsed = 5 << 30
		g := pve.Guest{VMID: 100 + i, Kind: kind, Node: n.Name, Status: "running", Memory: 4 << 30, MemoryUsed: used}
		all = append(all, g)
		s.HA.Services = append(s.HA.Services, pve.HAService{SID: g.SID(), Node: g.Node, State: "started", Requested: "started"})
		s.Failover.Guests[g.VMID] = pve.NeedsOf(kind, n.Name, pve.ParseGuestFile(config))
	}
	s.SetGuests(all)
	return s
}

func TestTheMemoryThatGuestsNeed(t *testing.T) {
	const short = "may not start: HA chooses pve3, which does not have 4.0 GiB of free memory"
	for _, tt := range []struct {
		kind, config string
		used         int64
		want         string // of the last guest
	}{
		{"lxc", "", 400 << 20, "starts on pve3"},
		{"lxc", "", 2900 << 20, "starts on pve3: pve3 has memory for what it uses, but not for its limit of 4.0 GiB"},
		{"lxc", "", 3900 << 20, short},
		{"lxc", "", 0, "unknown: the memory that ct:115 uses is not known"},
		{"qemu", "", 400 << 20, short},
		{"qemu", "balloon: 1024", 400 << 20, "starts on pve3"},
		{"qemu", "balloon: 1024", 3900 << 20, short},
		{"qemu", "balloon: 1024\nshares: 0", 400 << 20, short},
	} {
		if got := NodeLoss(crowded(tt.kind, tt.config, tt.used), "pve1").Guests[5].Result(); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
	if l := PlannedLoss(crowded("lxc", "", 400<<20), "pve1"); l.Reasons != nil {
		t.Errorf("a planned stop is refused: %+v", l.Reasons)
	}
}

func TestVMsOnTheNewestNodeOfAMixedCluster(t *testing.T) {
	const broadwell = "ssse3 sse4_1 sse4_2 popcnt aes pclmulqdq avx rdtscp xsave erms f16c fsgsbase rdrand smep abm avx2 bmi1 bmi2 fma " +
		"invpcid movbe pcid 3dnowprefetch adx rdseed smap ibrs"
	files := map[string]string{"virtual-guest/cpu-models.conf": "cpu-model: common\n\tflags +aes;+sse4.2\n\n" +
		"cpu-model: wide\n\treported-model Westmere\n\tflags +avx512f\n\ncpu-model: own\n\treported-model host\n\tflags +avx512f\n"}
	mixed := func(s *cluster.State) {
		for node, more := range map[string]string{"pve1": " avx512f md_clear hle vmx", "pve2": "", "pve3": ""} {
			offer(node, func(o *pve.NodeOffer) {
				o.CPU.Flags = strings.Fields(broadwell + more)
				o.Machine = []int{9, 2, 1}
				o.Has["/sys/devices/system/node/node1"] = node == "pve1"
			})(s)
		}
	}
	wantResults(t, files, mixed, map[string]string{
		"cpu: Broadwell-noTSX-IBRS":                "starts on pve2",
		"cpu: Westmere,flags=+spec-ctrl;+hv-evmcs": "starts on pve2",
		"cpu: Broadwell":                           "stays off: it has the CPU type Broadwell, and the CPU of pve2 lacks hle",
		"cpu: x86-64-v2,flags=+nested-virt":        "starts on pve2",
		"cpu: Icelake-Client-noTSX":                "stays off: it has the CPU type Icelake-Client-noTSX, and the CPU of pve2 lacks avx512f",
		"cpu: custom-common":                       "starts on pve2",
		"cpu: custom-own":                          "starts on pve2",
		"cpu: custom-wide":                         "stays off: it has the CPU type custom-wide, and the CPU of pve2 lacks avx512f",
		"cpu: GraniteRapids":                       "unknown: it is not known whether pve2 supports the CPU type GraniteRapids",
		"cpu: host,flags=+md-clear":                "starts on pve2",
		"cpu: flags=+md-clear":                     "stays off: it has the CPU type kvm64 +md-clear, and the CPU of pve2 lacks md_clear",
		"cpu: x86-64-v2-AES,flags=+md-clear;+pcid": "stays off: it has the CPU type x86-64-v2-AES +md-clear +pcid, and the CPU of pve2 lacks md_clear",
		"machine: q35":                             "starts on pve2",
		"machine: pc-i440fx-9.2+pve1":              "starts on pve2",
		"machine: pc-q35-10.0,viommu=intel":        "stays off: QEMU on pve2 is too old for its machine type pc-q35-10.0",
		"affinity: 12,7-9":                         "starts on pve2",
		"affinity: 8-15":                           "stays off: its affinity begins at CPU 8, and the last CPU of pve2 is 7",
		"numa0: cpus=0,hostnodes=1":                "starts on pve2",
		"numa: 1\nnuma0: cpus=0,hostnodes=0-1":     "stays off: its memory is bound to NUMA node1 (numa0), which pve2 does not have",
	})
}

// lookOn lets nodes look at their files. Each has a GPU, a disk, /srv and a USB stick. Only pve2 has no /dev/ttyACM0.
func lookOn(nodes ...string) func(*cluster.State) {
	return func(s *cluster.State) {
		for _, node := range nodes {
			root := fstest.MapFS{
				"dev/dri/renderD128": {}, "dev/sdb": {}, "srv/a": {},
				"sys/bus/usb/devices/1-2/idVendor":  {Data: []byte("10c4\n")},
				"sys/bus/usb/devices/1-2/idProduct": {Data: []byte("ea60\n")},
				"data":                              {Mode: fs.ModeSymlink, Data: []byte("home/data")},
			}
			if node != "pve2" {
				root["dev/ttyACM0"] = &fstest.MapFile{}
			}
			maps.Copy(s.Failover.Nodes[node].Has, s.Failover.LocalNeeds(node, root))
		}
	}
}

func TestDevicesAndPathsThatNodesHaveOrLack(t *testing.T) {
	files := map[string]string{
		"mapping/usb.cfg":       "any\n\tmap node=pve2,id=10c4:ea60\nport\n\tmap node=pve2,id=10c4:ea60,path=1-3\nzigbee\n\tmap node=pve2,id=1a86:55d4\n",
		"mapping/pci.cfg":       "moved\n\tmap node=pve2,id=10de:1,path=0000:02:00,iommugroup=8\nother\n\tmap node=pve2,id=8086:1,path=0000:02:00\n",
		"mapping/directory.cfg": "srv\n\tmap node=pve2,path=/srv\ntank\n\tmap node=pve2,path=/tank\n",
	}
	wantResults(t, files, lookOn("pve1", "pve2", "pve3"), map[string]string{
		"dev0: /dev/dri/renderD128,gid=104": "starts on pve2",
		"dev0: /dev/ttyUSB0":                "stays off: /dev/ttyUSB0 (dev0) does not exist on pve2",
		"dev0: /dev/ttyACM0":                "starts on pve3: it starts late, because HA tries pve2 first and /dev/ttyACM0 (dev0) does not exist on pve2",
		"serial0: /dev/ttyACM0":             "starts on pve3: it starts late, because HA tries pve2 first and /dev/ttyACM0 (serial0) does not exist on pve2",
		"scsi1: /dev/sdb":                   "may not start: /dev/sdb (scsi1) can be another disk on pve2",
		"mp0: /srv,mp=/a":                   "starts on pve2: /srv (mp0) can have other data on pve2",
		"mp0: /tank,mp=/a":                  "stays off: /tank (mp0) does not exist on pve2",
		"mp0: /home/a,mp=/a":                "unknown: it is not known whether pve2 has /home/a",
		"mp0: /data/a,mp=/a":                "unknown: it is not known whether pve2 has /data/a",
		"usb0: mapping=any":                 "starts on pve2",
		"usb0: mapping=port":                "stays off: the device of the mapping usb/port (usb0) is not found on pve2",
		"usb0: mapping=zigbee":              "stays off: the device of the mapping usb/zigbee (usb0) is not found on pve2",
		"hostpci0: mapping=moved":           "stays off: the mapping pci/moved (hostpci0) does not match what pve2 has",
		"hostpci0: mapping=other,mdev=a":    "stays off: the mapping pci/other (hostpci0) does not match what pve2 has",
		"hostpci0: 03:00":                   "stays off: the PCI device 0000:03:00 (hostpci0) has no mapping, and does not exist on pve2",
		"virtiofs0: srv":                    "starts on pve2",
		"virtiofs0: tank":                   "stays off: the mapping dir/tank (virtiofs0) does not match what pve2 has",

		"lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file":             "starts on pve2",
		"lxc.mount.entry: /lib/modules lib/modules none bind,ro":                      "starts on pve2",
		"lxc.mount.entry: /dev/fb0 dev/fb0 none bind,optional":                        "starts on pve2: it runs without /dev/fb0 (lxc.mount.entry)",
		"lxc.mount.entry = /dev/a a none bind\nlxc.mount.entry: /dev/dri b none bind": "stays off: /dev/a (lxc.mount.entry) does not exist on pve2",
	})
	wantResults(t, nil, offer("pve2", func(o *pve.NodeOffer) { o.PCI["0000:01:00.0"] = pve.MappedDevice{ID: "144d:1"} }), map[string]string{
		"hostpci0: 01:00": "may not start: the PCI device 0000:01:00 (hostpci0) has no mapping, and is another model on pve2",
	})
}

func TestEachExporterSeesItsOwnNode(t *testing.T) {
	for _, tt := range []struct{ exporter, device, want string }{
		{"pve1", "/dev/dri/renderD128", "unknown: only the exporter of pve2 checks whether that node has /dev/dri/renderD128"},
		{"pve2", "/dev/dri/renderD128", "starts on pve2"},
		{"pve2", "/dev/ttyUSB0", "may not start: /dev/ttyUSB0 (dev0) does not exist on pve2; only the exporter of pve3 checks whether that node has /dev/ttyUSB0"},
		{"pve3", "/dev/ttyUSB0", "unknown: only the exporter of pve2 checks whether that node has /dev/ttyUSB0"},
		{"pve3", "/dev/ttyACM0", "starts on one of pve2, pve3"},
	} {
		wantResults(t, nil, func(s *cluster.State) {
			s.Failover.Self = tt.exporter
			lookOn(tt.exporter)(s)
		}, map[string]string{"dev0: " + tt.device: tt.want})
	}
}

func TestAnAcceptedDeviceNeedNotBeSeen(t *testing.T) {
	if l := NodeLoss(clustertest.WithGuest("dev0: /dev/ttyUSB0", map[string]string{pve.AcceptedFile: "LocalPath vm:100"}), "pve1"); l.hasOpenRisk() {
		t.Errorf("got %+v", l)
	}
}

func TestAMissingCDDriveStopsOnlyNewMachines(t *testing.T) {
	const (
		drive  = "ide2: cdrom,media=cdrom\n"
		starts = "starts on pve2: it runs without /dev/cdrom (ide2)"
		fails  = "stays off: /dev/cdrom (ide2) does not exist on pve2"
	)
	for version, results := range map[pve.Text]map[string]string{
		"8.4.1": {drive: starts},
		"9.0.3": {drive: fails, drive + "machine: pc-q35-10.0": fails, drive + "machine: pc-q35-9.2+pve1": starts},
	} {
		wantResults(t, nil, func(s *cluster.State) {
			s.Failover.Version.Version = version
			lookOn("pve2")(s)
			offer("pve2", func(o *pve.NodeOffer) { o.Machine = []int{10, 0} })(s)
		}, results)
	}
}

func TestAPCIMappingNamesAllThatItsDeviceHas(t *testing.T) {
	const differs = "stays off: the mapping pci/gpu (hostpci0) does not match what pve2 has"
	for _, tt := range []struct{ group, mapping, want string }{
		{"7", "subsystem-id=1:2,iommugroup=7", "starts on pve2"},
		{"7", "subsystem-id=1:2", differs},
		{"7", "iommugroup=7", differs},
		{"-1", "subsystem-id=1:2", "may not start: the device of the mapping pci/gpu (hostpci0) has no IOMMU group on pve2"},
	} {
		files := map[string]string{"mapping/pci.cfg": "gpu\n\tmap node=pve2,id=10de:1,path=0000:02:00," + tt.mapping}
		wantResults(t, files, offer("pve2", func(o *pve.NodeOffer) {
			o.PCI["0000:02:00.0"] = pve.MappedDevice{ID: "10de:1", Subsystem: "1:2", IOMMUGroup: tt.group}
		}), map[string]string{"hostpci0: mapping=gpu": tt.want})
	}
}

func TestAFenceThatHasBegunEndsBeforeHAIsDisarmed(t *testing.T) {
	for state, want := range map[pve.HAState]Outcome{pve.HAServiceFence: Starts, pve.HAServiceFreeze: Disarmed} {
		s := clustertest.WithGuest("", nil)
		s.Nodes[0].Online = false
		s.HA.Arming = pve.HADisarming
		s.HA.Master = "pve2" // it has survived
		s.HA.Updated = s.At
		s.HA.Services[0].State = state
		if got := Outlooks(s)["vm:100"]; got.Outcome != want {
			t.Errorf("in the state %s: got %+v, want %s", state, got, want)
		}
	}
}

func TestAPathThatNoExporterSeesIsUnknown(t *testing.T) {
	for _, exporter := range []string{"pve2", "pve3"} {
		wantResults(t, nil, func(s *cluster.State) { s.Failover.Self = exporter }, map[string]string{
			"mp0: /home/a,mp=/a":        "unknown: the sandbox of the exporter hides whether pve2 has /home/a",
			"mp0: /root,mp=/a,shared=1": "unknown: the sandbox of the exporter hides whether pve2 has /root",
		})
	}
	s := clustertest.WithGuest("mp0: /home/a,mp=/a", nil)
	s.Failover.Self = "pve2"
	s.Nodes[0].Online = false
	if got := Outlooks(s)["vm:100"]; got.Outcome != MayNotStart {
		t.Errorf("after the loss of its node: %+v", got)
	}
}
