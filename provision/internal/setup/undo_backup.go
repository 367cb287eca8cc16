package setup

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// planBackupTimerRemoval plans to remove the systemd units of `quorate backup timer` from a node, because they would fail without the
// program. The units stay if their program exists and this run does not remove it. removed lists the files that this run removes.
func planBackupTimerRemoval(o *op.Op, node string, removed []string) ([]engine.Change, error) {
	found, err := o.Existing(node, nodes.BackupTimerFile, nodes.BackupServiceFile)
	if err != nil || len(found) == 0 {
		return nil, err
	}

	service, err := o.ReadFile(node, nodes.BackupServiceFile)
	if err != nil {
		return nil, err
	}
	_, commandLine, _ := strings.Cut(service, "\nExecStart=")
	if words := strings.Fields(commandLine); len(words) > 0 && !slices.Contains(removed, words[0]) {
		program := words[0]
		if existing, err := o.Existing(node, program); err != nil || len(existing) > 0 {
			return nil, err
		}
	}

	var commands []nodes.Command
	if slices.Contains(found, nodes.BackupTimerFile) {
		commands = append(commands, nodes.Change("systemctl", "disable", "--now", nodes.BackupUnit+".timer"))
	}
	commands = append(commands, nodes.RemoveFile(found...), nodes.Change("systemctl", "daemon-reload"))
	c := o.Remove(node, "backup-timer", "the backup timer", func(o *op.Op) error { return o.Run(node, commands...) })
	c.Note = "the daily backup of the cluster configuration ends; its archives stay"
	return []engine.Change{c}, nil
}
