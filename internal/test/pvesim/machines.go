package pvesim

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"
)

// RealMachines are the machines behind the nodes, with daemons that the commands of a node act on.
type RealMachines interface {
	// Command returns the process for a command that has to run on the machine, and nil for one that is simulated. It must return
	// at once. If the process succeeds, the simulator follows.
	Command(node int, argv []string) Process
	// Power reports that a node goes off or is woken. The cluster is locked, so it must return at once. The node changes its state
	// when SetNodeDown says so.
	Power(node int, change PowerChange)
	// Removed reports that a node was removed from corosync.conf. The cluster is locked, so it must return at once.
	Removed(node int)
}

// A Process is a command on a real machine. It has to end with ctx. The cluster is not locked meanwhile.
type Process func(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer) (exit int)

// A PowerChange is what a node does with its power.
type PowerChange int

// The changes of power.
const (
	PowerOff PowerChange = iota // after its services have stopped
	Reboot                      // after its services have stopped
	PowerCut
	Reset
	Wake
)

// systemdMark exists if systemd runs, and so can run the program as a unit.
const systemdMark = "/run/systemd/system"

// switchMachine passes a change on to the real machine, and reports whether there is one.
func (n *node) switchMachine(change PowerChange) bool {
	if n.c.opt.Outside == nil {
		return false
	}
	n.switching = change == PowerCut || change == Reset
	n.c.opt.Outside.Power(n.id, change)
	return true
}

// expireWatchdog resets a node whose LRM has lost quorum. A simulated machine stays off until SetNodeDown starts it.
func (n *node) expireWatchdog() {
	if n.c.opt.Outside == nil {
		n.powerOff()
		return
	}
	// After a boot, the status is that of the earlier LRM. The new one has not opened the watchdog.
	if written := time.Unix(n.view().ha.lrm[n.name].timestamp, 0); !n.booted.After(written) {
		n.goDown(true)
	}
}

// processFor returns the real process for a command line, or nil.
func (n *node) processFor(line string) Process {
	if n.c.opt.Outside == nil || hasShellSyntax(line) {
		return nil
	}
	argv := splitWords(line)
	if len(argv) == 0 {
		return nil
	}
	return n.c.opt.Outside.Command(n.id, argv)
}

// executeAnywhere is execute for a command that may be one of the real machine. Callers hold Cluster.mu, which is free meanwhile.
func (n *node) executeAnywhere(line, stdin string) output {
	process := n.processFor(line)
	if process == nil {
		return n.execute(line, stdin)
	}
	ctx, cancel := context.WithTimeout(n.c.ctx, time.Minute)
	defer cancel()
	var stdout, stderr strings.Builder
	var exit int
	n.c.unlocked(func() { exit = process(ctx, strings.NewReader(stdin), &stdout, &stderr) })
	if exit == 0 {
		n.followMachine(line, stdin)
	}
	return output{stdout: stdout.String(), stderr: stderr.String(), exit: exit}
}

// unlocked runs do without Cluster.mu, which the caller holds.
func (c *Cluster) unlocked(do func()) {
	c.mu.Unlock()
	defer c.mu.Lock()
	do()
}

// followMachine gives a command that has succeeded on the real machine its effect in the simulation, if it has one.
func (n *node) followMachine(line, stdin string) {
	s := &shell{node: n, stdin: stdin, words: splitWords(line), real: true}
	text := strings.Join(s.words, " ")
	for _, c := range n.c.commands {
		if s.args = c.pattern.FindStringSubmatch(text); s.args != nil {
			_ = try(func() { c.run(s) }) // the machine has decided
			return
		}
	}
}

// streamProcess connects a real process to an SSH session. The process ends when the session does.
func (s *sshServer) streamProcess(process Process, line string, ch ssh.Channel, sent <-chan *ssh.Request) (exit int) {
	c := s.n.c
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	c.wg.Go(func() {
		ssh.DiscardRequests(sent) // until the session is closed
		cancel()
	})
	var input inputStart
	exit = process(ctx, io.TeeReader(ch, &input), ch, ch.Stderr())
	c.update(func() {
		if exit == 0 && s.n.up {
			s.n.followMachine(line, input.String())
		}
		c.record(Call{Node: s.n.id, Method: "SSH", Path: line, Status: exit, Identity: "root"})
	})
	return exit
}

// inputStart keeps the first bytes of an input that may have no end. A process can end while its input is still being read.
type inputStart struct {
	mu   sync.Mutex
	text []byte
}

func (i *inputStart) Write(p []byte) (int, error) {
	const limit = 64 << 10
	i.mu.Lock()
	defer i.mu.Unlock()
	i.text = append(i.text, p[:min(len(p), limit-len(i.text))]...)
	return len(p), nil
}

func (i *inputStart) String() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return string(i.text)
}

// unitCommands are those with which the program runs an operation as a unit of systemd.
func unitCommands() []command {
	return []command{
		{regexp.MustCompile(`^tail -c \+(\d+) (\S+)$`), func(s *shell) string {
			text := s.needFile(s.args[2])
			return text[min(max(numberOr(s.args[1], 1)-1, 0), len(text)):]
		}},
		{regexp.MustCompile(`^systemctl enable (quorate-operation-\S+)$`), func(s *shell) string {
			s.needFile(unitFile(s.args[1]))
			s.writeFile(wantedUnits+s.args[1], "link", unitFile(s.args[1]))
			return ""
		}},
		// The simulator keeps no times of files, so none is old.
		{regexp.MustCompile(`^find /var/lib/quorate/operations .* -mtime \+90 .*$`), func(*shell) string { return "" }},
	}
}

const wantedUnits = "/etc/systemd/system/multi-user.target.wants/"

// BootUnits are the units of the program that node i starts when it boots.
func (c *Cluster) BootUnits(i int) (names []string) {
	c.update(func() {
		n := c.node(i)
		for _, file := range sortedKeys(n.files) {
			if name, wanted := strings.CutPrefix(file, wantedUnits); wanted {
				names = append(names, name)
			}
		}
		for line := range strings.Lines(n.files[guestsDropIn].content) {
			if wanted, ok := strings.CutPrefix(line, "Wants="); ok {
				names = append(names, strings.Fields(wanted)...)
			}
		}
	})
	return names
}

// FlushFirewall removes the rules of drills from node i.
func (c *Cluster) FlushFirewall(i int) {
	c.update(func() {
		n := c.node(i)
		n.cutLinks = nil
		n.cutDevice = false
		n.disconnected = false
	})
}

// SetClockSkew sets how far the clock of node i is ahead.
func (c *Cluster) SetClockSkew(i int, d time.Duration) {
	c.update(func() { c.node(i).spec.ClockSkew = d })
}

// InCluster reports whether node i has a corosync.conf.
func (c *Cluster) InCluster(i int) bool { return read(c, func() bool { return c.node(i).inCluster() }) }

// FollowCeph takes over the state of the OSDs, the flags and the pools from Options.AskCeph. The API does so by itself, but the start
// of a guest depends on them too.
func (c *Cluster) FollowCeph() error { return c.attempt(c.followCeph) }

// PutOSDsOnDisks gives each OSD of SpreadCeph an empty disk of its node, so that it can be replaced.
func (c *Cluster) PutOSDsOnDisks() error {
	return c.attempt(func() {
		for _, o := range c.ceph.osds {
			i := slices.IndexFunc(o.n.disks, func(d *disk) bool { return d.isWhole() && d.used() == "" })
			refuseIf(i < 0, 500, "%s has no empty disk for osd.%d", o.n.name, o.id)
			d := o.n.disks[i]
			d.osd = o.id
			d.volumes = []volume{{osd: o.id, uuid: o.uuid, kind: "block"}}
			o.metadata = metadataOf(o.n, d, nil, 0)
			o.n.files[osdDir(o.id)] = nodeFile{"0600", fmt.Sprintln(o.id)}
		}
	})
}

// KeepManagers removes the managers of SpreadCeph after the first n, for a real Ceph that has no more.
func (c *Cluster) KeepManagers(n int) {
	c.update(func() {
		all := c.ceph.daemons["mgr"]
		c.ceph.daemons["mgr"] = all[:min(n, len(all))]
	})
}

// rbdImages are the disks of a guest that are images of RBD.
func (f *cfs) rbdImages(g *guestConf) (images []Image) {
	for _, key := range sortedKeys(g.conf) {
		if s, name := f.volume(g.conf[key]); s != nil && s.kind == "rbd" && diskKeyRE.MatchString(key) {
			images = append(images, Image{Pool: imagePlace(s), Name: name})
		}
	}
	return images
}
