package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
)

// incidentFaults are the faults that choose their own nodes and guests.
func incidentFaults() []Fault {
	all := []Fault{
		{Name: incidents.QuorumLost, needs: threeNodes, choose: chooseMajority, begin: powerOffChosen},
		{Name: incidents.PGsDegraded, needs: cephHosts, stops: osdsOfLastNode, signal: syscall.SIGKILL, seen: health("PG_DEGRADED")},
		{Name: incidents.FailoverFailed, needs: threePVENodes, choose: chooseHAVM, begin: powerOffChosen, end: waitHA},
		{Name: incidents.MigrationStuck, needs: nothing, begin: startStuckMigration, seen: sendsMemory, end: finishStuckMigration},
	}
	for i, f := range all {
		all[i].Help = incidents.Named(f.Name).Help
	}
	return all
}

func threePVENodes(l *Lab) error { return errors.Join(simulatedPVE(l), threeNodes(l)) }

// powerLoss returns the fault node-down for the nodes that an incident has chosen.
func (f ActiveFault) powerLoss() ActiveFault {
	loss := ActiveFault{Name: faultNodeDown, Since: f.Since}
	for _, node := range f.Off {
		loss.Args = append(loss.Args, strconv.Itoa(node))
	}
	return loss
}

func powerOffChosen(ctx context.Context, l *Lab, f ActiveFault) error {
	return powerOff(ctx, l, f.powerLoss())
}

// chooseMajority leaves fewer than half of the nodes on. With half of them, a quorum device would keep the quorum.
func chooseMajority(l *Lab, f *ActiveFault) error {
	up, survivors := l.nodesUp(), (l.o.Nodes-1)/2
	if len(up) <= survivors {
		return errors.New("most nodes are already off: run `bin/quorate-lab heal` first")
	}
	f.Off = up[survivors:]
	return nil
}

// osdsOfLastNode refuses if another node has lost an OSD, because PGs would become inactive.
func osdsOfLastNode(ctx context.Context, l *Lab, _ []string) ([]daemonID, error) {
	for _, osd := range l.cephDaemons("osd") {
		if osd.Node != l.o.Nodes && !l.Running(osd.Node, osd.name()) {
			return nil, fmt.Errorf("%s is already down: run `bin/quorate-lab heal` first", osd.name())
		}
	}
	return osdsOnNodes(ctx, l, []string{strconv.Itoa(l.o.Nodes)})
}

// chooseHAVM chooses an HA VM of the last node that has one. An earlier failover may have emptied a node.
func chooseHAVM(l *Lab, f *ActiveFault) error {
	if len(l.nodesUp()) < l.o.Nodes {
		return errors.New("a node is already off: run `bin/quorate-lab heal` first")
	}
	status, err := readJSON[struct {
		Services map[string]struct{ State, Node string } `json:"service_status"`
	}](filepath.Join(l.PVEDir(1), "ha/manager_status"))
	if err != nil {
		return err
	}

	for _, node := range slices.Backward(l.Nodes()) {
		for _, g := range l.o.guests() {
			if s := status.Services[g.sid()]; !g.Container && s.State == "started" && s.Node == NodeName(node) {
				f.Off = []int{node}
				f.Service = g.sid()
				return nil
			}
		}
	}
	return errors.New("no VM runs under HA: run `bin/quorate-lab heal` first")
}

const (
	stuckName      = "stuck-migration" // of the role and its daemon
	stuckVM        = "111"             // the busy one of demoVMs
	stuckBandwidth = 2 << 20           // bytes per second: a quarter of what that VM writes
	// stuckFinishTimeout is the time that the migration gets without its limit. After that, it is cancelled.
	stuckFinishTimeout = time.Minute
)

func startStuckMigration(ctx context.Context, l *Lab, _ ActiveFault) error {
	if _, err := l.runningVM([]string{stuckVM}); err != nil {
		return fmt.Errorf("VM %s does not run: run `bin/quorate-lab heal`, or start it with "+
			"`bin/quorate-lab vm start NODE %[1]s --memory 96 --pages 16384 --dirty 2`", stuckVM)
	}
	return l.startRole(ctx, stuckName, stuckName, stuckVM)
}

// migrateSlowly is a role: it migrates a VM to the next node, with too little bandwidth.
func migrateSlowly(ctx context.Context, l *Lab, vmid string, ready func()) error {
	vm, err := l.runningVM([]string{vmid})
	if err != nil {
		return err
	}
	to := l.nextNode(vm.Node)
	if to == vm.Node {
		return errors.New("no other node is on: run `bin/quorate-lab heal` first")
	}

	ready()
	r, err := l.Migrate(ctx, vm.ID, to, MigrateOptions{Bandwidth: stuckBandwidth, NoAutoConverge: true, NoXBZRLE: true, FixedDowntime: true})
	if err == nil && !r.OK() {
		err = errors.New(r.String())
	}
	return err
}

// sendsMemory returns nil when the transfer of the stuck migration has begun.
func sendsMemory(ctx context.Context, l *Lab, _ ActiveFault) error {
	worker, err := l.record(0, stuckName)
	if err != nil {
		return err
	}
	if err := worker.ready(0); err != nil { // it has the reason if the worker has ended
		return err
	}
	vm, err := l.runningVM([]string{stuckVM})
	if err != nil {
		return err
	}

	var s MigrationStats
	if err := l.qmp(ctx, vm.Node, vm.ID, "query-migrate", nil, &s); err != nil {
		return err
	}
	if s.Status != "active" {
		return fmt.Errorf("the status of the migration is %q", s.Status)
	}
	return nil
}

// finishStuckMigration removes the limit of the bandwidth. If the migration still does not end, SIGTERM makes its worker cancel it.
func finishStuckMigration(ctx context.Context, l *Lab, _ ActiveFault) error {
	if err := l.speedUpMigration(ctx); err != nil {
		l.log.Warn("cancel the migration", "err", err)
	}
	return l.StopDaemon(ctx, 0, stuckName, syscall.SIGTERM)
}

// speedUpMigration returns when the worker of the stuck migration has ended.
func (l *Lab) speedUpMigration(ctx context.Context) error {
	if !l.Running(0, stuckName) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stuckFinishTimeout)
	defer cancel()

	vm, err := l.runningVM([]string{stuckVM})
	if err != nil {
		return err
	}
	if err := l.qmp(ctx, vm.Node, vm.ID, "migrate-set-parameters", map[string]int64{"max-bandwidth": fullBandwidth}, nil); err != nil {
		return err
	}

	return wait(ctx, func() error {
		if l.Running(0, stuckName) {
			return errors.New("the migration has not ended")
		}
		return nil
	})
}
