package exporter

import (
	"log/slog"
	"os"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
)

// haManagerProcesses lists the processes of the unit. Everybody may read it, and the kernel answers from memory.
const haManagerProcesses = "/sys/fs/cgroup/system.slice/" + pve.UnitHAManager + ".service/cgroup.procs"

// openServices lets an exporter on a node ask the API for the states of services, and for its certificate.
func (s *Sources) openServices(client *pve.Client, log *slog.Logger) {
	if s.skipsNodeFacts {
		return
	}

	managerRuns := func() bool {
		pids, err := os.ReadFile(haManagerProcesses)
		return err == nil && len(pids) > 0
	}
	local := nodefacts.NewLocal(client, s.Node, managerRuns, time.Now, log)
	s.Services = local
	s.Loop(local.Run)
	if s.PVENode != nil {
		s.PVENode.CertificateEnd = local.CertificateEnd
		s.PVENode.Load = local.Load
		s.PVENode.ClockError = local.ClockError
	}
}
