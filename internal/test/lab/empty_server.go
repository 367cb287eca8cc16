package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

const emptyName = "empty-machines"

// serveEmpty is a role: it simulates a new installation of Proxmox VE on each node of a bare lab.
func (l *Lab) serveEmpty(ctx context.Context, ready func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	logf := func(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
	coupling := l.NewCoupling(ctx, logf)
	o := l.emptyMachines(ctx)
	coupling.Configure(&o)
	sim, err := pvesim.New(o)
	if err != nil {
		return err
	}
	defer sim.Close()
	sim.Inject(pvesim.Rule{Command: "pvecm qdevice setup", Status: 1,
		Reason: cannotBuild + "it has no quorum device (remove corosync.qdevice from the cluster file)"})

	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer cancel()
	tasks.Go(func() { coupling.Run(sim, func(err error) { logf("%v", err) }) })
	sim.Start(ctx)
	ready()

	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if err := l.exists(); err != nil {
			return err
		}
		done := coupling.Done()
		if err := l.followMachines(sim, done[taskCreateCluster]+done[taskJoinCluster]); err != nil {
			logf("%v", err)
		}
	}
}

// emptyMachines describes the nodes as the installer leaves them, with an address on the second network card.
func (l *Lab) emptyMachines(ctx context.Context) pvesim.Options {
	o := pvesim.Options{
		Standalone:   true,
		Version:      pvesim.Version(l.o.PVEVersion),
		Start:        time.Now(),
		RootPassword: PVEPassword,
		DelayScale:   1,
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

// followMachines gives the simulator the power and the cables of the lab's nodes, and the membership that corosync reports.
// The nodes 1 to members are in the simulator's cluster.
func (l *Lab) followMachines(sim *pvesim.Cluster, members int) error {
	sim.Partition(apiGroups(l.Nodes(), l.inEffect())...)
	up := l.nodesUp()
	var errs []error
	for _, node := range l.Nodes() {
		errs = append(errs, sim.SetNodeDown(node, !slices.Contains(up, node)))
		if node > members {
			continue
		}
		view, err := (&pveServer{l: l}).view(node)
		joined := slices.DeleteFunc(view.members, func(other int) bool { return other > members }) // its task has not ended yet
		errs = append(errs, err, sim.SetMembership(node, joined, view.quorate))
	}
	return errors.Join(errs...)
}
