package pvesim

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// What happens inside of a VM, and the answers of its agent: PVE::API2::Qemu::Agent, and qga/ of QEMU.

// An Inside is the state of the operating system in a running VM.
type Inside string

// The states inside of a VM.
const (
	Working Inside = ""
	Idle    Inside = "idle"    // it neither uses its disks nor sends packets
	Hanging Inside = "hanging" // like Idle, and its agent and its balloon driver do not answer
	Frozen  Inside = "frozen"  // its agent has frozen the file systems, so it does not write
)

// A FileSystem is a row in the answer of an agent.
type FileSystem struct {
	MountPoint, Type string
	Used, Size       int64
}

// inside is the operating system of a process.
type inside struct {
	state          Inside
	changedAt      time.Time
	withoutWrites  time.Duration // before changedAt
	withoutTraffic time.Duration // before changedAt
	hasNoAgent     bool
	hasBalloon     bool
}

// pauses returns for how long the VM has not written, and for how long it has neither read nor sent.
func (in inside) pauses(now time.Time) (writes, traffic time.Duration) {
	writes, traffic = in.withoutWrites, in.withoutTraffic
	if in.state != Working {
		writes += now.Sub(in.changedAt)
	}
	if in.state == Idle || in.state == Hanging {
		traffic += now.Sub(in.changedAt)
	}
	return writes, traffic
}

func (c *Cluster) insideOf(vmid int) *inside {
	p := c.running[vmid]
	refuseIf(p == nil || c.guest(vmid).lxc, 500, "VM %d not running", vmid)
	return &p.inside
}

// SetInside changes the state inside of a running VM, until its next start.
func (c *Cluster) SetInside(vmid int, state Inside) {
	c.update(func() {
		in := c.insideOf(vmid)
		in.withoutWrites, in.withoutTraffic = in.pauses(c.now)
		in.state, in.changedAt = state, c.now
	})
}

// SetAgentRunning starts or stops the agent in a running VM. It runs after each start of a VM with the option agent.
func (c *Cluster) SetAgentRunning(vmid int, runs bool) {
	c.update(func() { c.insideOf(vmid).hasNoAgent = !runs })
}

// LoadBalloonDriver lets the kernel of a running VM report its memory to QEMU.
func (c *Cluster) LoadBalloonDriver(vmid int) {
	c.update(func() { c.insideOf(vmid).hasBalloon = true })
}

// SetFileSystems replaces the file systems of a VM. By default, it has a root of 8 GiB that is 40 % full.
func (c *Cluster) SetFileSystems(vmid int, all ...FileSystem) {
	c.update(func() { c.guest(vmid).fileSystems = append([]FileSystem{}, all...) })
}

func agentCalls() map[string]handler {
	const agent = "GET /nodes/{node}/qemu/{vmid}/agent/"
	return map[string]handler{agent + "get-fsinfo": agentFileSystems, agent + "info": agentInfo}
}

// pingAgent is assert_agent_available, which waits for 3 s.
func (q *call) pingAgent() (*guestConf, inside) {
	g := q.findGuest()
	refuseIf(g.conf["agent"] == "", 500, "No QEMU guest agent configured")
	refuseIf(!q.c.runsOn(g, q.n), 500, "VM %d is not running", g.vmid)
	q.runPrograms("qemu-ga")

	in := q.c.running[g.vmid].inside
	if in.hasNoAgent || in.state == Hanging || q.c.isHalted(g) {
		panic(&refusal{status: 500, text: "QEMU guest agent is not running", after: 3})
	}
	return g, in
}

// agentFileSystems passes the refusal of a frozen agent on as a result. Newer agents do not name the freeze in it.
func agentFileSystems(q *call) any {
	g, in := q.pingAgent()
	if in.state == Frozen {
		refusal := obj{"class": "CommandNotFound", "desc": "Command guest-get-fsinfo has been disabled: the command is not allowed"}
		return obj{"result": obj{"error": refusal}}
	}

	all := g.fileSystems
	if all == nil {
		all = []FileSystem{{MountPoint: "/", Type: "ext4", Used: 8 << 30 * 4 / 10, Size: 8 << 30}}
	}
	rows := list{}
	for i, f := range all {
		device := "sda" + strconv.Itoa(i+1)
		rows = append(rows, obj{"name": device, "mountpoint": f.MountPoint, "type": f.Type, "used-bytes": f.Used, "total-bytes": f.Size, "disk": list{}})
	}
	return obj{"result": rows}
}

func agentInfo(q *call) any {
	_, in := q.pingAgent()
	whileFrozen := strings.Fields("ping info sync sync-delimited fsfreeze-status fsfreeze-thaw")

	commands := list{}
	for _, name := range slices.Concat(whileFrozen, strings.Fields("fsfreeze-freeze get-fsinfo get-time")) {
		isEnabled := in.state != Frozen || slices.Contains(whileFrozen, name)
		commands = append(commands, obj{"name": "guest-" + name, "enabled": isEnabled, "success-response": true})
	}
	return obj{"result": obj{"version": "10.0.3", "supported_commands": commands}}
}

// balloonInfo returns the key of status/current with the last answer of the balloon driver, if the VM has one.
func (q *call) balloonInfo(g *guestConf) obj {
	if !q.c.runsOn(g, q.n) || !q.c.running[g.vmid].inside.hasBalloon {
		return nil
	}

	updated := q.c.now
	if in := q.c.running[g.vmid].inside; in.state == Hanging {
		updated = in.changedAt
	}
	return obj{"ballooninfo": obj{"actual": g.maxMem(), "max_mem": g.maxMem(), "last_update": updated.Unix()}}
}
