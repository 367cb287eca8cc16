package lab

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

const emptyName = "empty-machines"

// serveEmpty is a role: it simulates a new installation of Proxmox VE on each node of a bare lab. With Options.PVE and
// Options.Services, the members of the new cluster also run the exporters that are installed on them, and real VMs.
func (l *Lab) serveEmpty(ctx context.Context, ready func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	logf := func(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
	l.log = slog.New(slog.NewTextHandler(os.Stderr, nil))
	s := &pveServer{l: l, faults: map[string]func() error{}}

	o := l.emptyMachines(ctx)
	o.Migrate = func(r pvesim.MigrationRequest) { s.migrate(ctx, r) }
	coupling := l.NewCoupling(ctx, logf)
	coupling.Configure(&o)
	services := s.addServices(ctx, &o)

	var err error
	if l.o.PVESSH {
		if o.RootKey, err = l.makeRootKey(); err != nil {
			return err
		}
	}
	if s.c, err = pvesim.New(o); err != nil {
		return err
	}
	defer s.c.Close()
	s.c.Inject(pvesim.Rule{Command: "pvecm qdevice setup", Status: 1,
		Reason: cannotBuild + "it has no quorum device (remove corosync.qdevice from the cluster file)"})

	stop, err := s.serveControl(ctx)
	if err != nil {
		return err
	}
	defer stop()

	defer s.tasks.Wait()
	defer cancel()
	s.tasks.Go(func() { coupling.Run(s.c, s.report) })
	for _, m := range services {
		s.tasks.Go(func() { m.supervise(ctx) })
	}
	s.c.Start(ctx)
	ready()
	return s.run(ctx)
}

// emptyMachines describes the nodes as the installer leaves them, with an address on the second network card.
func (l *Lab) emptyMachines(ctx context.Context) pvesim.Options {
	o := pvesim.Options{
		Standalone:   true,
		Version:      pvesim.Version(l.o.PVEVersion),
		Start:        time.Now(),
		RootPassword: PVEPassword,
		DelayScale:   1,
		HAPace:       l.o.HAPace,
		Listen:       func(node int) (net.Listener, error) { return l.Listen(ctx, node, "tcp4", "0.0.0.0:"+pvePort) },
		ListenSSH:    func(node int) (net.Listener, error) { return l.Listen(ctx, node, "tcp4", "0.0.0.0:22") },
	}
	for _, node := range l.Nodes() {
		o.Addresses = append(o.Addresses, l.Addr(node, Link0).AsSlice())
		o.Machines = append(o.Machines, pvesim.Machine{
			NICs:  []pvesim.NIC{{Name: "eno1"}, {Name: "eno2", Address: l.Addr(node, Link1).String() + "/24"}},
			Disks: []pvesim.Disk{{Dev: "/dev/sda", Bytes: 128 * gib, Used: "BIOS boot"}, {Dev: "/dev/sdb"}, {Dev: "/dev/sdc"}},
		})
	}
	return o
}

// writeFilesOfMembers is writeFiles for a bare lab. A machine outside the cluster gets no files, so it can be a workstation.
func (s *pveServer) writeFilesOfMembers() error {
	if !s.l.o.PVE {
		return nil
	}

	var errs []error
	for _, node := range s.l.nodesUp() {
		if s.c.InCluster(node) {
			errs = append(errs, s.c.WriteEtcPVE(node, s.l.PVEDir(node)), s.c.WriteTaskFiles(node, s.l.pveTasksDir(node)))
		}
	}
	return errors.Join(errs...)
}
