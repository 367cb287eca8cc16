package shutdown

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/quorate/quorate/internal/nodes"
)

// The files that a node has from a shutdown until its guests run again.
const (
	startDropIn = "/etc/systemd/system/pve-guests.service.d/quorate.conf"
	unitName    = "quorate-shutdown.service"
	unitFile    = "/etc/systemd/system/" + unitName
	scriptFile  = "/var/lib/quorate/shutdown.sh"
)

const writtenBy = "# Written by `quorate shutdown`, and removed when the guests of this node run again.\n"

// dropInText keeps Proxmox VE from starting the guests before their storage works. pve-guests.service becomes active at once:
// only then does it stop the guests when the node shuts down.
const dropInText = writtenBy + `[Unit]
Wants=` + unitName + `

[Service]
ExecStart=
ExecStart=/bin/true
`

// unitText holds the scheduler back for a while, as pve-guests.service does: a backup that was missed would lock its guest.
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

// script returns the content of scriptFile for a node.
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

// nodeFiles are the files to remove. The drop-in is the first: with it, a node needs the others.
func nodeFiles() []string { return []string{startDropIn, unitFile, scriptFile, nodeStateFile} }

// MetricsFile is a file on each node with the state of the last shutdown. The relay of the pager exports it.
const MetricsFile = "/var/lib/quorate/shutdown.prom"

// stateMetric is off from the beginning of a shutdown until everything runs again, and then back.
func stateMetric(state, missing string, at time.Time) []byte {
	return fmt.Appendf(nil, "# TYPE quorate_shutdown_timestamp_seconds gauge\nquorate_shutdown_timestamp_seconds{state=%q,missing=%s} %d\n",
		state, labelValue(missing), at.Unix())
}

// IsUnfinished reports whether MetricsFile of a node has a shutdown after which not everything runs again. Unlike Began, it needs
// neither root nor the cluster file system.
func IsUnfinished(ctx context.Context, shell nodes.Shell) (bool, error) {
	text, err := nodes.Read(ctx, shell, MetricsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return strings.Contains(text, `{state="off"`), err
}

// labelValue quotes a text for Prometheus, which knows fewer escapes than Go.
func labelValue(text string) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ")
	return `"` + escape.Replace(strings.ToValidUTF8(text, "?")) + `"`
}
