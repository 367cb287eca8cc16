package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/test/incidents"
)

// Heal also repairs what commands of quorate have left in an operable lab, whether they have ended or were killed.

// What drills leave has these names.
const (
	drillName  = "quorate-drill" // of a test VM
	drillTable = "quorate_drill" // the beginning of the name of a table of the firewall
)

// Files below /etc/pve.
const (
	clusterLock   = "priv/lock/quorate"
	savedShutdown = "priv/quorate-shutdown.json"
	savedUpdate   = "priv/quorate-rolling-update.json"
)

// changingCommand returns a command of quorate that changes the cluster now, or "". The start after a shutdown does not count.
func (l *Lab) changingCommand() (string, error) {
	running, err := l.quorateProcesses(l.Nodes()...)
	for _, p := range running {
		if p.changes() && !slices.Contains(p.args, "--resume") {
			return "quorate " + strings.Join(p.args, " "), nil
		}
	}
	return "", err
}

// repairMachines does the part that needs no quorum: power, firewalls and stopped daemons.
func (l *Lab) repairMachines(ctx context.Context, names []string) error {
	if len(names) == 0 || slices.Contains(names, faultNodeDown) || slices.Contains(names, incidents.QuorumLost) {
		if err := l.PowerOn(ctx); err != nil {
			return err
		}
	}
	if command, err := l.changingCommand(); command != "" || err != nil {
		return err
	}
	err := each(l.nodesUp(), func(node int) error {
		for _, timer := range []string{"quorate-drill-undo.timer", "quorate-drill-reconnect.timer"} {
			_, _ = l.onSimulatedNode(ctx, node, "systemctl stop "+timer) // it fails without that timer
		}
		tables, err := l.drillTables(ctx, node)
		if len(tables) > 0 {
			_, err = l.callPVE(ctx, "mend", pveCall{Node: node})
		}
		return errors.Join(err, l.undoCommands(ctx, node))
	})
	if err != nil {
		return err
	}
	return l.revive(ctx)
}

// undoCommands takes back what a boot takes back: the firewall rules of a drill, and the stop of OSDs.
func (l *Lab) undoCommands(ctx context.Context, node int) error {
	tables, err := l.drillTables(ctx, node)
	for _, table := range tables {
		_, deleteErr := l.Run(ctx, node, "nft", "delete "+table)
		err = errors.Join(err, deleteErr)
	}
	return errors.Join(err, l.enableOSDs(node))
}

// drillTables are the tables of drills in the firewall of a node, such as "table inet quorate_drill".
func (l *Lab) drillTables(ctx context.Context, node int) (tables []string, err error) {
	if _, err := exec.LookPath("nft"); err != nil {
		return nil, nil
	}
	out, err := l.Run(ctx, node, "nft", "list", "tables")
	for line := range strings.Lines(out) {
		if strings.Contains(line, " "+drillTable) {
			tables = append(tables, strings.TrimSpace(line))
		}
	}
	return tables, err
}

// enableOSDs lets the OSDs of a node start with it again.
func (l *Lab) enableOSDs(node int) error {
	var errs []error
	for _, osd := range l.cephDaemons("osd") {
		if r, err := l.record(node, osd.name()); err == nil && osd.Node == node && r.Stopped {
			r.Stopped = false
			errs = append(errs, l.saveRecord(r))
		}
	}
	return errors.Join(errs...)
}

// repairCluster does the rest when no fault is left, and returns when the lab is healthy.
func (l *Lab) repairCluster(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, faultTimeout)
	defer cancel()
	command, err := l.changingCommand()
	if err != nil {
		return err
	}
	if command != "" {
		l.log.Warn("the nodes are on and the faults are repaired; for the changes of a command that still runs, heal again when it has ended",
			"command", command)
		return nil
	}
	for _, step := range []func(context.Context) error{
		l.waitMembers, l.waitSimulatedQuorum, l.releaseClusterLock, l.undoShutdown, l.repairCeph, l.endMaintenance, l.removeTestVMs,
	} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("repair what quorate has left: %w", err)
		}
	}
	return nil
}

// onSimulatedNode runs a command in the shell of a simulated node.
func (l *Lab) onSimulatedNode(ctx context.Context, node int, line string) (stdout string, err error) {
	reply, err := l.callPVE(ctx, "run", pveCall{Node: node, Command: line})
	if err == nil && reply.Exit != 0 {
		err = fmt.Errorf("%s: %s: %s", NodeName(node), line, lastLine(reply.Stderr))
	}
	return reply.Stdout, err
}

// inCluster is onSimulatedNode for a command that any member can run.
func (l *Lab) inCluster(ctx context.Context, line string) (stdout string, err error) {
	return l.onSimulatedNode(ctx, l.nodesUp()[0], line)
}

func (l *Lab) hasClusterFile(ctx context.Context, name string) bool {
	_, err := l.inCluster(ctx, "cat /etc/pve/"+name)
	return err == nil
}

// runProgram runs quorate on a node.
func (l *Lab) runProgram(ctx context.Context, args ...string) error {
	program := l.program()
	if program == "" {
		return fmt.Errorf("the lab has not found the program: run `quorate %s` on a node", strings.Join(args, " "))
	}
	l.log.Warn("repair", "with", "quorate "+strings.Join(args, " "))
	_, err := l.Run(ctx, l.nodesUp()[0], append([]string{"env", "HOME=" + l.RootHome(), program}, args...)...)
	return err
}

// waitSimulatedQuorum returns when /etc/pve of each node shows all members, which is up to a second after corosync.
func (l *Lab) waitSimulatedQuorum(ctx context.Context) error {
	return wait(ctx, func() error {
		return each(l.nodesUp(), func(node int) error {
			text, err := os.ReadFile(filepath.Join(l.PVEDir(node), ".members"))
			if err == nil && strings.Contains(string(text), `"online": 0`) {
				err = fmt.Errorf("%s: a member of Proxmox VE is offline", NodeName(node))
			}
			return err
		})
	})
}

// releaseClusterLock removes the lock of a command that was killed. Other commands would wait two minutes for it.
func (l *Lab) releaseClusterLock(ctx context.Context) error {
	if slices.ContainsFunc(l.Nodes(), func(node int) bool { return l.Running(node, shutdownUnit) }) {
		return nil
	}
	_, _ = l.inCluster(ctx, "rmdir /etc/pve/"+clusterLock) // it fails without a lock
	return nil
}

// undoShutdown waits for the start after a shutdown, and takes back one that was interrupted.
func (l *Lab) undoShutdown(ctx context.Context) error {
	if !l.hasClusterFile(ctx, savedShutdown) {
		return nil
	}
	return l.runProgram(ctx, "shutdown", "--undo")
}

// repairCeph takes back the flags and the weights of operations, and waits until Ceph is healthy.
func (l *Lab) repairCeph(ctx context.Context) error {
	if !l.o.Ceph {
		return nil
	}
	if err := wait(ctx, func() error { _, err := l.quorumMon(ctx); return err }); err != nil {
		return err
	}
	dump, err := askCeph[struct {
		Flags     []string            `json:"flags_set"`
		HostFlags map[string][]string `json:"crush_node_flags"`
		OSDs      []struct {
			OSD, In int
			State   []string
		}
	}](ctx, l, "osd dump")
	if err != nil {
		return err
	}
	var commands []string
	if slices.Contains(dump.Flags, "noout") {
		commands = append(commands, "osd unset noout")
	}
	for host := range dump.HostFlags {
		commands = append(commands, "osd unset-group noout "+host)
	}
	for _, o := range dump.OSDs {
		if slices.Contains(o.State, "destroyed") {
			return fmt.Errorf("the lab cannot bring back osd.%d, whose replacement has begun (continue with: quorate osd replace %[1]d --disk SERIAL)", o.OSD)
		}
		if o.In == 0 {
			commands = append(commands, fmt.Sprint("osd in ", o.OSD))
		}
		if slices.Contains(o.State, "noout") {
			commands = append(commands, fmt.Sprint("osd rm-noout ", o.OSD))
		}
	}
	if err := l.cephDo(ctx, commands...); err != nil {
		return err
	}
	if err := each(l.Nodes(), func(node int) error { return l.giveOSDs(ctx, node) }); err != nil {
		return err
	}
	return l.WaitCephHealthy(ctx)
}

// giveOSDs creates OSDs on a node that has none, because it was removed and has joined again.
func (l *Lab) giveOSDs(ctx context.Context, node int) error {
	if slices.ContainsFunc(l.cephDaemons("osd"), func(d cephDaemon) bool { return d.Node == node }) {
		return nil
	}
	for _, disk := range []string{"/dev/sdb", "/dev/sdc"} {
		create := fmt.Sprintf("pvesh create /nodes/%s/ceph/osd --dev %s", NodeName(node), disk)
		for _, line := range []string{"ceph-volume lvm zap --destroy " + disk, create} {
			if _, err := l.onSimulatedNode(ctx, node, line); err != nil {
				return err
			}
		}
	}
	return nil
}

// endMaintenance ends the maintenance mode of all nodes, and gives up a rolling update.
func (l *Lab) endMaintenance(ctx context.Context) error {
	status, err := readJSON[struct {
		Nodes map[string]string `json:"node_status"`
	}](filepath.Join(l.PVEDir(l.nodesUp()[0]), "ha/manager_status"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // without HA guests there is no manager
		return err
	}
	isAnyWithoutHA := l.hasClusterFile(ctx, "priv/quorate-without-ha.json")
	for _, node := range l.nodesUp() {
		name := NodeName(node)
		mayBeInMaintenance := isAnyWithoutHA || status.Nodes[name] == "maintenance"
		if !mayBeInMaintenance && !l.hasClusterFile(ctx, "priv/quorate-maintenance-"+name+".json") {
			continue
		}
		if err := l.runProgram(ctx, "maintenance", "disable", name); err != nil {
			return err
		}
	}
	_, err = l.inCluster(ctx, "rm -f /etc/pve/"+savedUpdate+" /etc/pve/priv/quorate-left-off.json")
	return err
}

// removeTestVMs removes the VMs of drills.
func (l *Lab) removeTestVMs(ctx context.Context) error {
	for {
		node, id, err := l.findTestVM(ctx)
		if err != nil || id == 0 {
			return err
		}
		_, _ = l.inCluster(ctx, "pvesh delete /cluster/ha/resources/vm:"+strconv.Itoa(id)) // it may not be under HA yet
		path := fmt.Sprintf("/nodes/%s/qemu/%d", node, id)
		_, _ = l.inCluster(ctx, "pvesh create "+path+"/status/stop") // if that fails, so does the next command
		if _, err := l.inCluster(ctx, "pvesh delete "+path+" --purge 1"); err != nil {
			return fmt.Errorf("%w (heal again when the VM has no task)", err)
		}
	}
}

// findTestVM returns a VM of a drill. Its id is 0 if there is none.
func (l *Lab) findTestVM(ctx context.Context) (node string, id int, err error) {
	for _, n := range l.nodesUp() {
		text, err := l.onSimulatedNode(ctx, n, "pvesh get /nodes/"+NodeName(n)+"/qemu")
		var guests []struct {
			VMID int
			Name string
		}
		if err == nil {
			err = json.Unmarshal([]byte(text), &guests)
		}
		if err != nil {
			return "", 0, err
		}
		for _, g := range guests {
			if g.Name == drillName {
				return NodeName(n), g.VMID, nil
			}
		}
	}
	return "", 0, nil
}
