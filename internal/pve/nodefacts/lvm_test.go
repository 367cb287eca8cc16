package nodefacts_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// siteWithSAN returns a site whose nodes have a shared volume group and a local thin pool.
func siteWithSAN(t *testing.T) *site {
	s := newSite(t, pvesim.Options{})
	s.run("pvesh create /storage --storage san --type lvm --vgname san --shared 1 --content images")
	s.run("pvesh create /storage --storage thin --type lvmthin --vgname pve --thinpool data --content images")
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
	s.reportLVM("available", "available")
	s.play(3 * time.Minute)
	return s
}

// reportLVM sets the statuses that the scrapes see.
func (s *site) reportLVM(san, thin string, others ...pve.Resource) {
	rows := []pve.Resource{
		{Type: "storage", Node: "pve2", Storage: "san", PluginType: "lvm", Shared: pve.Bool{V: true, Known: true}, Status: san},
		{Type: "storage", Node: "pve2", Storage: "thin", PluginType: "lvmthin", Status: thin},
	}
	rows = append(rows, others...)
	uptime := s.node.Uptime
	s.node = nodefacts.Nodes(pve.Members{Nodes: []pve.Member{{Name: "pve2", Online: pve.Bool{V: true, Known: true}}}}, rows, nil)[0]
	s.node.Uptime = uptime
}

func TestASANThatHangsBlocksNoWorker(t *testing.T) {
	for before := time.Duration(0); before < 10*time.Minute; before += 3 * time.Minute {
		s := siteWithSAN(t)
		s.play(before)

		s.sim.HangPrograms(2, "lvs")
		s.sim.LoseStorage("san", true)
		s.sim.LoseStorage("thin", true)
		s.play(5 * time.Minute) // Proxmox VE repeats the last statuses
		s.reportLVM("unknown", "unknown")
		s.play(30 * time.Minute)
		want(t, "blocked workers", s.sim.BlockedWorkers(2), 0)
		want(t, "the source", s.source(nodefacts.OfDisks), "up")
		want(t, "ZFS is still read", len(s.ZFSPools.Recent()), 1)

		s.sim.HangPrograms(2)
		s.sim.LoseStorage("thin", false)
		s.reportLVM("unknown", "available")
		s.play(2 * time.Minute)
		want(t, "thin pools are read again, also if the SAN is off", len(s.ThinPools.Recent()), 1)
	}
}

func TestTheReturnOfLVMEndsTheHangOfARequestThatRunsIt(t *testing.T) {
	for _, tt := range []struct {
		name, program string
		lostAfter     time.Duration
		want          string
	}{
		{"LVM is lost with the request", "lvs", 5 * time.Minute, "up"},
		{"LVM is lost much later", "lvs", time.Hour, "down"},
		{"the request runs no LVM", "zpool", 5 * time.Minute, "down"},
	} {
		s := siteWithSAN(t)
		s.sim.HangPrograms(2, tt.program)
		for s.sim.BlockedWorkers(2) == 0 {
			s.scrape(time.Minute)
		}
		s.play(tt.lostAfter)
		s.reportLVM("unknown", "unknown")
		s.play(20 * time.Minute)
		s.restart()

		s.sim.HangPrograms(2)
		s.reportLVM("available", "available")
		s.play(3 * time.Minute)
		want(t, tt.name, s.source(nodefacts.OfDisks), tt.want)
	}
}

func TestANodeThatLacksThePoolOfLocalLVMStillGivesItsDisks(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.node.LVM = []nodefacts.LVMStorage{{Name: "local-lvm"}}
	s.play(2 * time.Minute)
	want(t, "disks", len(s.Disks.Recent()), 1)
}

// For the status of one storage, Proxmox VE tests all with the same content types.
func TestTheStatusOfLVMIsNotAskedIfThatWaitsForAnotherServer(t *testing.T) {
	for _, tt := range []struct {
		kind, content string
		isAsked       bool
	}{
		{"nfs", "images,backup", false},
		{"cifs", "ct-vol", false},
		{"rbd", "images", false},
		{"nfs", "backup,iso", true},
		{"iscsi", "images", true},
	} {
		s := siteWithSAN(t)
		s.reportLVM("available", "available", pve.Resource{
			Type: "storage", Node: "pve2", Storage: "other", PluginType: tt.kind, Content: pve.Text(tt.content),
			Shared: pve.Bool{V: true, Known: true}, Status: "available",
		})
		before := s.requests("storage")
		s.play(16 * time.Minute)

		want(t, "asked beside "+tt.kind+" with "+tt.content, s.requests("storage") > before, tt.isAsked)
		want(t, "thin pools are read", len(s.ThinPools.Recent()), 1)
	}
}
