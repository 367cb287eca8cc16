package backup

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// The systemd units of the daily backup.
const (
	backupTimer = `[Unit]
Description=Daily backup of the cluster configuration

[Timer]
OnCalendar=daily
RandomizedDelaySec=1h
Persistent=true

[Install]
WantedBy=timers.target
`
	backupService = `[Unit]
Description=Backup of the cluster configuration
Wants=network-online.target
After=network-online.target pve-cluster.service

[Service]
Type=oneshot
# Sets $HOME, where root's SSH keys are.
User=root
ExecStart=%s backup create --state-dir=/var/lib/quorate-backup%s
StateDirectory=quorate-backup
Nice=10
`
)

// InstallTimer installs a timer on a node that creates an archive in b.Dir every day, and creates the first archive.
func InstallTimer(ctx context.Context, c *operation.Cluster, node string, b Backup) error {
	if !filepath.IsAbs(b.Dir) {
		return &operation.UsageError{Text: fmt.Sprintf("--to %s: use an absolute path on %s", b.Dir, node)}
	}
	if !slices.Contains(c.Names, node) {
		return &operation.UsageError{Text: operation.NoSuchNodeText(node, c.Names)}
	}
	program, err := findProgram(ctx, c, node)
	if err != nil {
		return err
	}

	args := []string{"--to=" + b.Dir, "--keep=" + strconv.Itoa(b.Keep)}
	for _, r := range b.Recipients {
		args = append(args, fmt.Sprintf("--for=%s", r))
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, `%`, `%%`, `$`, `$$`) // the quoting rules of ExecStart=, see systemd.service(5)
	line := ""
	for _, a := range args {
		line += ` "` + escape.Replace(a) + `"`
	}

	commands := append([]nodes.Command{
		nodes.WriteFile(nodes.BackupServiceFile, "0644", fmt.Appendf(nil, backupService, program, line)),
		nodes.WriteFile(nodes.BackupTimerFile, "0644", []byte(backupTimer)),
	}, nodes.StartService(nodes.BackupUnit+".timer")...)
	c.Log("backup").Change(node, "create an archive in "+b.Dir+" now and every day")
	return c.Run(ctx, node, append(commands, nodes.Change("systemctl", "start", nodes.BackupUnit+".service"))...)
}

// noSuchProgram is the exit code of env(1), which starts commands on a node, if the program does not exist. The code is checked instead of
// the error message, because the message depends on the locale.
const noSuchProgram = 127

// findProgram returns the path of quorate on a node.
func findProgram(ctx context.Context, c *operation.Cluster, node string) (string, error) {
	var failure error
	for _, program := range nodes.ProgramPaths() {
		err := c.Run(ctx, node, nodes.Query(program, "--version"))
		if err == nil {
			return program, nil
		}
		if !nodes.ExitedWith(err, noSuchProgram) {
			failure = err
		}
	}
	if failure != nil {
		return "", failure
	}
	return "", fmt.Errorf("quorate is not installed on %s; install it with `quorate setup`", node)
}
