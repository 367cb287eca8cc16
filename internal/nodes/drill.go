package nodes

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/shellquote"
)

// Commands of failover drills.

// ResetNode returns a command that resets the machine like a crash: it writes nothing to disk and stops no service.
func ResetNode() Command { return Change("bash", "-c", "echo b > /proc/sysrq-trigger") }

// The firewall rules of a drill, and the timer that ends it.
const (
	drillTable = "quorate_drill"
	drillUndo  = "quorate-drill-undo"
)

// DrillTime is the longest duration of a failure that a drill causes. A timer on the node ends the failure after this time, even if the
// drill itself was interrupted.
const DrillTime = 10 * time.Minute

// ArmDrillUndo returns a command that starts a timer on the node. The timer runs undo after DrillTime.
func ArmDrillUndo(undo Command) Command {
	timer := []string{
		"systemd-run",
		"--unit=" + drillUndo,
		"--on-active=" + strconv.Itoa(int(DrillTime/time.Second)),
		"--timer-property=AccuracySec=1s", // by default, systemd can start a timer up to a minute late
	}
	return Change(append(timer, undo.Argv...)...)
}

// DisarmDrillUndo returns a command that stops the timer of ArmDrillUndo.
func DisarmDrillUndo() Command { return Change("systemctl", "stop", drillUndo+".timer") }

// corosyncPort is the UDP port of link 0. Link N uses corosyncPort + N (mcastport in corosync.conf(5)).
const corosyncPort = 5405

// QDevicePort is the TCP port of a quorum device. pvecm cannot set another one.
const QDevicePort = "5403"

// CutCorosync returns a command that blocks corosync on a node: on the given links, or on all links if none is given.
//
// Only incoming packets are dropped. That is enough, because without answers both sides consider a link dead. If outgoing packets were
// dropped, corosync would get a send error, which it does not get in a real failure of the network.
//
// If all links are blocked, the packets to a quorum device are dropped too. Otherwise the device would reach both partitions of the
// cluster, and vote for the one with the lowest node ID. That could be the isolated node.
func CutCorosync(links ...int) Command {
	ports := "5404-5412"
	device := "\tchain out { type filter hook output priority -300; tcp dport " + QDevicePort + " drop; }\n"
	if len(links) > 0 {
		var each []string
		for _, n := range links {
			each = append(each, strconv.Itoa(corosyncPort+n))
		}
		ports = "{ " + strings.Join(each, ", ") + " }"
		device = ""
	}

	incoming := "\tchain in { type filter hook input priority -300; udp dport " + ports + " drop; }\n"
	rules := "table inet " + drillTable + " {\n" + incoming + device + "}\n"
	return Command{Argv: []string{"nft", "-f", "-"}, Stdin: []byte(rules)}
}

// MendCorosync returns a command that removes the firewall rules of CutCorosync.
func MendCorosync() Command { return Change("nft", "delete", "table", "inet", drillTable) }

// DisconnectTime is how long Disconnect lasts. It is long enough for HA to fence the node, and shorter than the 10 minutes after which Ceph
// begins to rebuild the node's data elsewhere.
const DisconnectTime = 5 * time.Minute

const disconnectTable = "quorate_drill_all"

// disconnectRules returns nftables rules that drop all packets of the node and of its guests on Linux bridges. There are two exceptions:
// packets on lo, and outgoing packets of corosync. If those were dropped, corosync would get a send error, unlike in a real failure.
//
// The rules stop having an effect by themselves. Each matches only packets whose type is in the set "blocked", and the kernel empties that
// set after DisconnectTime.
func disconnectRules() []byte {
	return fmt.Appendf(nil, `table inet %[1]s {
	set blocked { type nf_proto; timeout %[2]ds; elements = { ipv4, ipv6 } }
	chain in { type filter hook input priority -300; iif != "lo" meta nfproto @blocked drop; }
	chain out { type filter hook output priority -300; udp dport 5404-5412 accept; oif != "lo" meta nfproto @blocked drop; }
	chain routed { type filter hook forward priority -300; meta nfproto @blocked drop; }
}
table bridge %[1]s {
	set blocked { type pkt_type; timeout %[2]ds; elements = { host, other, broadcast, multicast } }
	chain bridged { type filter hook forward priority -300; meta pkttype @blocked drop; }
}
`, disconnectTable, int(DisconnectTime/time.Second))
}

// CheckDisconnect returns a command that checks whether the kernel accepts the rules of Disconnect. It does not install them.
func CheckDisconnect() Command {
	c := Query("nft", "--check", "-f", "-")
	c.Stdin = disconnectRules()
	return c
}

// Disconnect returns a command that cuts the node off from all networks for DisconnectTime. This includes the SSH connection, so the result
// of the command may never arrive.
func Disconnect() Command { return Command{Argv: []string{"nft", "-f", "-"}, Stdin: disconnectRules()} }

// ArmReconnect returns a command that starts a timer. The timer removes the rules of Disconnect after DisconnectTime. That is only a
// cleanup, because the rules expire by themselves at about the same time.
func ArmReconnect() Command {
	return Change("systemd-run", "--collect", "--unit=quorate-drill-reconnect", "--on-active="+strconv.Itoa(int(DisconnectTime/time.Second)),
		"--timer-property=AccuracySec=1s", "/bin/sh", "-c", "nft delete table inet "+disconnectTable+" && nft delete table bridge "+disconnectTable)
}

// FindQEMU returns a command that shows the PID of the QEMU process of a VM on the node, even if the VM's configuration is on another node.
// The command exits with 1 if there is no such process.
func FindQEMU(vmid int) Command { return Query(matchQEMU("pgrep", vmid)...) }

// EndQEMU returns a command that ends the QEMU process of a VM on the node.
func EndQEMU(vmid int) Command { return Change(matchQEMU("pkill", vmid)...) }

// matchQEMU returns the command line of pgrep or pkill for the QEMU process of a VM. It selects only processes of root outside containers,
// because anybody can give a process that name.
func matchQEMU(program string, vmid int) []string {
	return []string{program, "--uid", "0", "--ns", "1", "--nslist", "pid", "--full", fmt.Sprintf("^/usr/bin/kvm -id %d ", vmid)}
}

func osdUnit(id int) string { return "ceph-osd@" + strconv.Itoa(id) + ".service" }

// StopOSD returns a command that stops an OSD on its node.
func StopOSD(id int) Command { return Change("systemctl", "stop", osdUnit(id)) }

// ResetOSDStarts returns a command that resets systemd's start counter of an OSD. The unit of an OSD allows only 3 starts in 30 minutes.
// The command can fail for a stopped OSD, because systemd has unloaded its unit.
func ResetOSDStarts(id int) Command { return Change("systemctl", "reset-failed", osdUnit(id)) }

// StartOSD returns a command that starts an OSD on its node.
func StartOSD(id int) Command { return Change("systemctl", "start", osdUnit(id)) }

// ImageExtents returns a command that lists the used parts of an RBD image as JSON, including those with data from a parent image. All
// other parts read as zeros. image is POOL/NAME or POOL/NAMESPACE/NAME.
func ImageExtents(image string) Command { return Query("rbd", "diff", "--format", "json", image) }

// SumImage returns a command that shows the SHA-256 sum of an RBD image. The command fails if the image cannot be read to its end. image is
// POOL/NAME or POOL/NAMESPACE/NAME.
func SumImage(image string) Command {
	return Query("bash", "-c", "set -o pipefail; rbd export --no-progress "+shellquote.Word(image)+" - | sha256sum")
}

// FillImage returns a command that writes data to an RBD image, at the offset 1 MiB. The image must not be in use. image is POOL/NAME or
// POOL/NAMESPACE/NAME. rbd gets the data as an incremental diff: https://docs.ceph.com/en/latest/dev/rbd-diff/
func FillImage(image string, data []byte) Command {
	const offset = 1 << 20
	diff := []byte("rbd diff v1\n")
	diff = append(diff, 'w') // a record that writes data: offset, length, data
	diff = binary.LittleEndian.AppendUint64(diff, offset)
	diff = binary.LittleEndian.AppendUint64(diff, uint64(len(data)))
	diff = append(diff, data...)
	diff = append(diff, 'e') // the record that ends the diff
	return Command{Argv: []string{"rbd", "import-diff", "--no-progress", "-", image}, Stdin: diff}
}

// benchFile is the file that WriteGuestMemory rewrites in a guest. It is on a tmpfs, so writing it changes the guest's memory. The writing
// goes on while a file with the same name plus ".on" exists.
const benchFile = "/dev/shm/quorate-bench"

// WriteGuestMemory returns a command that makes a guest rewrite rate MiB of its memory each second, until StopWritingGuestMemory or for at
// most d. The command runs on the guest's node and needs the guest agent. The data is random, because a migration does not send pages of
// zeros.
func WriteGuestMemory(vmid, rate int, d time.Duration) Command {
	// The inner sh gets the name of the file as $0. Its loop overwrites the file once a second, as long as the ".on" file exists.
	script := fmt.Sprintf("f=%s; touch $f.on; timeout %d sh -c 'while test -e $0.on; do dd if=/dev/urandom of=$0 bs=1M count=%d conv=notrunc 2>/dev/null; sleep 1; done' $f; rm -f $f $f.on",
		benchFile, int(d.Seconds()), rate)
	return Change("qm", "guest", "exec", strconv.Itoa(vmid), "--synchronous", "0", "--", "sh", "-c", script)
}

// AskGuestAgent returns a command that fails if the agent of a VM on the node does not answer.
func AskGuestAgent(vmid int) Command { return Query("qm", "guest", "cmd", strconv.Itoa(vmid), "ping") }

// StopWritingGuestMemory returns a command that stops the writes of WriteGuestMemory in a guest.
func StopWritingGuestMemory(vmid int) Command {
	return Change("qm", "guest", "exec", strconv.Itoa(vmid), "--", "rm", "-f", benchFile+".on")
}
