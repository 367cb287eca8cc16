package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const (
	faultHAError       = "ha-error"
	faultHAMaintenance = "ha-maintenance"
	faultMigrationFail = "migration-fail"
	faultBackup        = "backup"
	faultBackupFail    = "backup-fail"
)

func simulatedPVE(l *Lab) error {
	if !l.o.PVE {
		return errors.New("this lab has no Proxmox VE (start one with it)")
	}
	return nil
}

func needHAGuest(_ context.Context, _ *Lab, f ActiveFault) error {
	_, err := haGuest(f.Args[0])
	return err
}

func haGuest(vmid string) (demoGuest, error) {
	for _, g := range demoGuests() {
		if strconv.Itoa(g.VMID) == vmid && g.ha == "started" {
			return g, nil
		}
	}
	return demoGuest{}, fmt.Errorf("guest %s does not run under HA", vmid)
}

// waitHA returns when all nodes are online and all services have their requested state, in the status of the HA manager.
func waitHA(ctx context.Context, l *Lab, _ ActiveFault) error {
	up := l.nodesUp()
	if len(up) == 0 {
		return nil
	}
	return wait(ctx, func() error {
		status, err := readJSON[struct {
			Nodes    map[string]string                 `json:"node_status"`
			Services map[string]struct{ State string } `json:"service_status"`
		}](filepath.Join(l.PVEDir(up[0]), "ha/manager_status"))
		if err != nil {
			return err
		}
		for _, node := range up {
			if state := status.Nodes[NodeName(node)]; state != "online" {
				return fmt.Errorf("HA state of %s is %q", NodeName(node), state)
			}
		}
		for sid, service := range status.Services {
			if service.State != "started" && service.State != "stopped" {
				return fmt.Errorf("HA state of %s is %q", sid, service.State)
			}
		}
		for _, g := range l.o.guests() {
			if g.ha == "started" && status.Services[g.sid()].State != "started" {
				return fmt.Errorf("HA has not started %s", g.sid())
			}
		}
		return nil
	})
}

// makeFaults makes and ends the faults of Proxmox VE, so that they are those of the records.
func (s *pveServer) makeFaults(active []ActiveFault) error {
	var errs []error
	wanted := map[string]bool{}
	for _, f := range active {
		wanted[f.String()] = true
		if _, made := s.faults[f.String()]; !made {
			end, err := s.makeFault(f)
			errs = append(errs, err)
			s.faults[f.String()] = end
		}
	}
	for name, end := range s.faults {
		if !wanted[name] {
			errs = append(errs, end())
			delete(s.faults, name)
		}
	}
	s.disabled = slices.DeleteFunc(s.disabled, func(sid string) bool {
		if state, _ := s.c.ServiceState(sid); state != "stopped" {
			return false
		}
		errs = append(errs, s.c.SetHAState(sid, "started"))
		return true
	})
	return errors.Join(errs...)
}

// makeFault makes a fault of Proxmox VE and returns what ends it. For other faults, both do nothing.
func (s *pveServer) makeFault(f ActiveFault) (end func() error, err error) {
	end = func() error { return nil }
	switch f.Name {
	case faultHAError:
		g, err := haGuest(f.Args[0])
		if err != nil {
			return end, err
		}
		end = s.failStarts(g.sid())
		s.c.KillGuest(g.VMID)
		return end, nil
	case incidents.FailoverFailed:
		return s.failStarts(f.Service), nil
	case faultHAMaintenance:
		node := numbers(f.Args)[0]
		s.c.SetMaintenance(node, true)
		return func() error { s.c.SetMaintenance(node, false); return nil }, nil
	case faultMigrationFail:
		remove := s.c.Inject(pvesim.Rule{TaskType: "qmigrate", TaskStatus: "migration aborted"})
		return func() error { remove(); return nil }, migrateNext(s.c)
	case faultBackup:
		return s.backUp(numbers(f.Args)[0]), nil
	case faultBackupFail:
		return s.failBackup(numbers(f.Args)[0])
	}
	return end, nil
}

// failStarts lets each start of an HA service fail, and returns what ends that.
func (s *pveServer) failStarts(sid string) (end func() error) {
	s.c.FailStart(sid, true)
	return func() error {
		s.c.FailStart(sid, false)
		return s.restartService(sid)
	}
}

// backupCommand is the first line in the log of a backup.
const backupCommand = "INFO: starting new backup job: vzdump --storage backup"

// failBackup adds a task that fails for the first VM of a node, and returns what adds a good one.
func (s *pveServer) failBackup(node int) (end func() error, err error) {
	bad, good := []string{backupCommand}, []string{backupCommand}
	for _, g := range demoGuests() {
		if name, _ := s.c.GuestNode(g.VMID); name == NodeName(node) && !g.Container {
			start := fmt.Sprintf("INFO: Starting Backup of VM %d (qemu)", g.VMID)
			bad = append(bad, start, fmt.Sprintf("ERROR: Backup of VM %d failed - No space left on device", g.VMID))
			good = append(good, start, fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:01)", g.VMID))
			break
		}
	}
	run := func(log []string, status string, lasted time.Duration) error {
		task := s.c.AddTask(node, "vzdump", "", "root@pam", "", lasted, 0)
		return errors.Join(s.c.LogTask(task, log...), s.c.FinishTask(task, status))
	}
	return func() error { return run(good, "", 0) }, run(bad, "job errors", time.Second)
}

// backUp starts a backup of all guests that run on a node, and returns what ends it. The guests are locked until then.
func (s *pveServer) backUp(node int) (end func() error) {
	task := s.c.AddTask(node, "vzdump", "", "root@pam", "", 0, 0)
	var locked []demoGuest
	for _, g := range demoGuests() {
		if name, running := s.c.GuestNode(g.VMID); running && name == NodeName(node) {
			s.c.SetLock(g.VMID, "backup")
			locked = append(locked, g)
		}
	}
	return func() error {
		log := []string{backupCommand}
		for _, g := range locked {
			s.c.SetLock(g.VMID, "")
			kind := "qemu"
			if g.Container {
				kind = "lxc"
			}
			log = append(log, fmt.Sprintf("INFO: Starting Backup of VM %d (%s)", g.VMID, kind),
				fmt.Sprintf("INFO: Finished Backup of VM %d (00:00:01)", g.VMID))
		}
		return errors.Join(s.c.LogTask(task, log...), s.c.FinishTask(task, ""))
	}
}
