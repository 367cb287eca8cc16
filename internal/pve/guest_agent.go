package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// A guest decides what its agent sends, so these limit what is kept.
const (
	MaxFileSystems      = 32
	maxMountPointLength = 200
	maxTypeLength       = 16
)

// A FileSystem is one that the agent of a VM reports.
type FileSystem struct {
	MountPoint string `json:"mountPoint"`
	Type       string `json:"type"`
	Used       int64  `json:"used"` // in bytes
	Size       int64  `json:"size"` // used and available bytes, so without the reserve for root, as in the column Use% of df
}

// Share returns the used share, from 0 to 1.
func (f FileSystem) Share() float64 { return float64(f.Used) / float64(f.Size) }

// hasSpaceOf reports whether two paths on one device show the same space. A guest can write between the two measurements, and a directory
// with a quota has a size of its own.
func (f FileSystem) hasSpaceOf(other FileSystem) bool {
	return max(f.Size-other.Size, other.Size-f.Size, f.Used-other.Used, other.Used-f.Used) <= f.Size/100
}

// An AgentState is what a request shows about the agent of a VM. Its value is saved.
type AgentState string

// The states of an agent.
const (
	AgentWorks   AgentState = "works"
	AgentFrozen  AgentState = "frozen"  // it has frozen the file systems
	AgentRefuses AgentState = "refuses" // it answers, but not with file systems: the command is blocked, or fails
	AgentSlow    AgentState = "slow"    // it has answered a ping, and then not the command within 5 s
	AgentSilent  AgentState = "silent"  // it has not answered a ping within 3 s
	AgentNone    AgentState = "none"    // the VM lacks the option "QEMU Guest Agent"
)

// Answers reports whether the state shows that the kernel of the VM runs programs.
func (s AgentState) Answers() bool { return s != "" && s != AgentSilent && s != AgentNone }

// askAgent sends a command that only reads. The result is set only with AgentWorks. An error says nothing about the agent.
//
// Proxmox VE first pings the agent, and passes a refusal of the command on as a result (qemu-server, src/PVE/API2/Qemu/Agent.pm).
func askAgent(ctx context.Context, api API, g Guest, command string) (AgentState, json.RawMessage, error) {
	answer, err := Read[struct{ Result json.RawMessage }](ctx, api, NodePath(g.Node, fmt.Sprintf("qemu/%d/agent/%s", g.VMID, command)))
	var refusal struct{ Error *struct{ Desc string } }
	_ = json.Unmarshal(answer.Result, &refusal) // a list is no refusal

	switch state := agentStateIn(err); {
	case state != "":
		return state, nil, nil
	case refusal.Error != nil && strings.Contains(refusal.Error.Desc, frozenText):
		return AgentFrozen, nil, nil
	case refusal.Error != nil, IsKind(err, TooLarge):
		return AgentRefuses, nil, nil
	case err != nil:
		return "", nil, err
	}
	return AgentWorks, answer.Result, nil
}

const frozenText = "frozen state"

// agentStateIn returns the state that an error reply of the API gives, or "" if it is not about an agent.
func agentStateIn(err error) AgentState {
	switch {
	case Says(err, "No QEMU guest agent configured"):
		return AgentNone
	case Says(err, "guest agent is not running"):
		return AgentSilent
	case Says(err, "'guest-info' failed", "'guest-get-fsinfo' failed"):
		return AgentSlow
	case Says(err, frozenText):
		return AgentFrozen
	}
	return ""
}

// ReadAgentState asks the agent of a VM for its commands, for which it does not touch a disk.
func ReadAgentState(ctx context.Context, api API, g Guest) (AgentState, error) {
	state, result, err := askAgent(ctx, api, g, "info")
	if state != AgentWorks {
		return state, err
	}

	var info struct {
		Commands []struct {
			Name    string
			Enabled Bool
		} `json:"supported_commands"`
	}
	if json.Unmarshal(result, &info) != nil {
		return AgentRefuses, nil
	}

	// A frozen agent disables all commands but those that lead to a thaw (QEMU, qga/main.c).
	enabled := map[string]bool{}
	for _, c := range info.Commands {
		enabled[c.Name] = c.Enabled.V
	}
	if enabled["guest-fsfreeze-thaw"] && !enabled["guest-fsfreeze-freeze"] && !enabled["guest-get-fsinfo"] {
		return AgentFrozen, nil
	}
	return AgentWorks, nil
}

// ReadFileSystems asks the agent of a VM for the file systems that can fill up. They are ordered by mount point.
func ReadFileSystems(ctx context.Context, api API, g Guest) (AgentState, []FileSystem, error) {
	state, result, err := askAgent(ctx, api, g, "get-fsinfo")
	switch state {
	case AgentWorks:
		if all, isList := parseFileSystems(result); isList {
			return AgentWorks, all, nil
		}
		return AgentRefuses, nil, nil
	case AgentRefuses: // only some versions of the agent name a freeze as their reason
		if state, err = ReadAgentState(ctx, api, g); state == AgentWorks {
			state = AgentRefuses
		}
	}
	return state, nil, err
}

// isAlwaysFull reports whether a type of file system is that of a CD or of a read-only image, on Linux, BSD or Windows.
func isAlwaysFull(fsType string) bool {
	return slices.Contains([]string{"cd9660", "cdfs", "cramfs", "erofs", "iso9660", "romfs", "squashfs", "udf"}, strings.ToLower(fsType))
}

// parseFileSystems reads the result of guest-get-fsinfo. If there are too many, it keeps the fullest.
func parseFileSystems(result []byte) (all []FileSystem, isList bool) {
	type agentRow struct {
		Device     string   `json:"name"`
		MountPoint string   `json:"mountpoint"`
		Type       string   `json:"type"`
		Used       Measured `json:"used-bytes"`
		Size       Measured `json:"total-bytes"`
	}
	var rows []agentRow
	if json.Unmarshal(result, &rows) != nil {
		return nil, false
	}

	// The agent lists each bind mount and each subvolume of btrfs. Of these, the shortest path stands for the file system.
	slices.SortFunc(rows, func(a, b agentRow) int {
		return cmp.Or(len(a.MountPoint)-len(b.MountPoint), strings.Compare(a.MountPoint, b.MountPoint))
	})
	firstOfDevice := map[string]FileSystem{}

	const maxSize = 1 << 62
	fullest := map[string]FileSystem{}
	for _, row := range rows {
		hasSizes := row.Used.Known && row.Size.V >= 1 && row.Size.V < maxSize && row.Used.V >= 0 && row.Used.V <= row.Size.V
		isMounted := row.MountPoint != "" && row.MountPoint != "System Reserved" // the name of each volume of Windows without a path
		if !hasSizes || !isMounted || isAlwaysFull(row.Type) {
			continue
		}

		f := FileSystem{Used: int64(row.Used.V), Size: int64(row.Size.V)}
		switch first, isListed := firstOfDevice[row.Device]; {
		case isListed && first.hasSpaceOf(f):
			continue
		case !isListed && row.Device != "":
			firstOfDevice[row.Device] = f
		}

		f.MountPoint = nameFromGuest(row.MountPoint, maxMountPointLength)
		f.Type = nameFromGuest(row.Type, maxTypeLength)
		if other, isTwice := fullest[f.MountPoint]; !isTwice || f.Share() > other.Share() {
			fullest[f.MountPoint] = f
		}
	}

	for _, f := range fullest {
		all = append(all, f)
	}
	byMountPoint := func(a, b FileSystem) int { return strings.Compare(a.MountPoint, b.MountPoint) }
	slices.SortFunc(all, func(a, b FileSystem) int { return cmp.Or(cmp.Compare(b.Share(), a.Share()), byMountPoint(a, b)) })
	all = all[:min(len(all), MaxFileSystems)]
	slices.SortFunc(all, byMountPoint)
	return all, true
}

// nameFromGuest shortens a name, and replaces each character that can be markup, a mention or a quote in a mail, a chat or a query.
func nameFromGuest(name string, limit int) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(`/\:.-_+=, …`, r) {
			return r
		}
		return '_'
	}, plaintext.Cut(name, limit))
}

// ReadBalloonUpdate returns when the kernel of a VM last gave its statistics of memory to QEMU, in seconds since 1970. A kernel that runs
// does so every 2 s. The result is 0 if the VM has no balloon device, or no driver for it.
func ReadBalloonUpdate(ctx context.Context, api API, g Guest) (int64, error) {
	status, err := Read[struct {
		Balloon struct {
			LastUpdate Int `json:"last_update"`
		} `json:"ballooninfo"`
	}](ctx, api, NodePath(g.Node, fmt.Sprintf("qemu/%d/status/current", g.VMID)))
	return max(status.Balloon.LastUpdate.V, 0), err
}
