package shutdown

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
)

// The files that a node has from a shutdown until its guests run again.
const (
	startDropIn = "/etc/systemd/system/pve-guests.service.d/quorate.conf"
	unitName    = "quorate-shutdown.service"
	unitFile    = "/etc/systemd/system/" + unitName
	scriptFile  = "/var/lib/quorate/shutdown.sh"
)

const writtenBy = "# Written by `quorate shutdown`, and removed when the guests of this node run again.\n"

// dropInText is a drop-in for pve-guests.service. It keeps Proxmox VE from starting the guests at boot, before their storage works,
// and pulls in the unit that starts them instead. The service runs /bin/true instead of being disabled: it has to be active, or it
// would not stop the guests at the next shutdown of the node.
const dropInText = writtenBy + `[Unit]
Wants=` + unitName + `

[Service]
ExecStart=
ExecStart=/bin/true
`

// unitText is the unit that runs the script of a node. Its ExecStartPost waits up to 5 minutes for the removal of the drop-in, which
// shows that the guests of the node have started. That delays pvescheduler, as pve-guests.service does at a normal boot. Otherwise the
// scheduler could catch up on a missed backup, which would lock a guest before its start.
const unitText = writtenBy + `[Unit]
Description=Quorate: shutdown of the cluster, and the start after it
ConditionPathExists=` + scriptFile + `
After=pve-guests.service
Before=pvescheduler.service

[Service]
Environment=HOME=/root
ExecStart=/bin/sh ` + scriptFile + `
ExecStartPost=-/usr/bin/timeout 300 /bin/sh -c 'while test -e ` + startDropIn + `; do sleep 2; done'
TimeoutStartSec=infinity
`

//go:embed shutdown.sh.tmpl
var scriptTemplate string

// renderScript returns the content of scriptFile for a node. The script runs `quorate shutdown --resume`. If that is missing or
// fails, the script starts the guests of the node itself, and restores HA and the OSD flags.
func renderScript(state savedState, node string) ([]byte, error) {
	var ids, retry []string
	for _, g := range state.guestsOn(node) {
		ids = append(ids, strconv.Itoa(g.VMID))
		if state.shouldRunInHA(g.sid()) {
			retry = append(retry, g.sid())
		}
	}

	t, err := template.New("").Parse(scriptTemplate)
	if err != nil {
		return nil, err
	}

	var b bytes.Buffer
	err = t.Execute(&b, struct {
		Guests, DropIn, Files, Request, Worker, State, NodeState, Metrics string
		Began, Restored, HAQueue                                          string
		Ceph                                                              bool
		RetryHA, Restore                                                  []string
	}{
		Guests:    strings.Join(ids, ","),
		DropIn:    startDropIn,
		Files:     strings.Join(nodeFiles(), " "),
		Request:   requestFile,
		Worker:    workerFile,
		State:     stateFile,
		NodeState: nodeStateFile,
		Began:     state.Began.UTC().Format(time.RFC3339),
		Restored:  restoredFile,
		HAQueue:   haQueueFile,
		Metrics:   MetricsFile,
		Ceph:      state.hasCeph(),
		RetryHA:   retry,
		Restore:   restoreCommands(state, node),
	})
	return b.Bytes(), err
}

// restoreCommands returns the lines with which the script of a node restores HA and removes the OSD flags.
func restoreCommands(state savedState, node string) (lines []string) {
	for _, other := range state.Nodes {
		if other != node && len(state.HA) > 0 {
			lines = append(lines, nodes.Change("unfreeze", other).String()) // a function of the script
		}
	}
	for _, sid := range slices.Sorted(maps.Keys(state.HA)) {
		lines = append(lines, nodes.Change("ha-manager", "set", sid, "--state", string(state.HA[sid])).String())
	}

	// The shutdown has disarmed HA in the mode ignore. HA gets back the mode that it had before.
	if len(state.HA) > 0 && state.Disarm != "ignore" {
		lines = append(lines, "pvesh create /cluster/ha/status/arm-ha")
	}
	if len(state.HA) > 0 && state.Disarm == "freeze" {
		lines = append(lines, "pvesh create /cluster/ha/status/disarm-ha --resource-mode freeze")
	}

	for _, f := range state.Flags {
		lines = append(lines, nodes.Change("timeout", "300", "ceph", "osd", "unset", f).String())
	}
	return lines
}

// nodeFiles returns the files of a shutdown on a node, in the order in which they are removed. The drop-in goes first: a node that
// had the drop-in but not the other files would start no guests at boot.
func nodeFiles() []string { return []string{startDropIn, unitFile, scriptFile, nodeStateFile} }

// MetricsFile is a file on each node with the state of the last shutdown. The relay of the pager exports it.
const MetricsFile = "/var/lib/quorate/shutdown.prom"

// writeMetrics returns the commands that write MetricsFile. They replace it atomically, because a relay that read an empty file would
// stop suppressing the alerts about the planned outage.
func writeMetrics(text []byte) []nodes.Command { return nodes.ReplaceFile(MetricsFile, "0644", text) }

// IsUnfinished reports whether MetricsFile of a node shows a shutdown whose start has not reported a result yet. Unlike the function
// Began, it needs neither root nor the cluster file system.
func IsUnfinished(ctx context.Context, shell nodes.Shell) (bool, error) {
	text, err := nodes.Read(ctx, shell, MetricsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return pager.ShowsClusterOff(text), err
}
