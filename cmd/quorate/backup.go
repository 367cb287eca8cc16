package main

import (
	"context"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/backup"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

func newBackupCommands(app *kingpin.Application) []subcommand {
	c := app.Command("backup", "Back up the configuration of the cluster, NOT the guests. Saves /etc/pve, /etc of every node and the configuration of Ceph in an encrypted archive. For the disks of guests, use the backup jobs of Proxmox VE.")
	return []subcommand{newBackupKey(c), newBackupCreate(c), newBackupTimer(c), newBackupShow(c), newBackupExtract(c)}
}

func newBackupKey(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("key", "Create the key that decrypts the archives. Store it outside the cluster, because the archives contain all passwords and keys of the cluster.")
	file := c.Arg("file", "New file for the key.").Required().String()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		public, err := backup.NewKey(*file)
		if err != nil {
			return exitFailed, err
		}
		printText(stdout, "created the key file %s; store it outside the cluster\nNext step, on a node of the cluster:\nquorate backup create --for %s\n", *file, public)
		return 0, nil
	}}
}

// archiveFlags adds the flags for new archives. The returned function checks their values, after the command line was parsed.
func archiveFlags(c *kingpin.CmdClause) func() (backup.Backup, error) {
	dir := c.Flag("to", "Directory for the archives.").Default(backup.DefaultDir).String()
	keep := c.Flag("keep", "Number of archives to keep. 0 keeps all.").Default("30").Int()
	recipients := c.Flag("for", "Public key, printed by `quorate backup key`. Repeat the flag for several keys; each of them can decrypt the archive.").Required().PlaceHolder("age1…").Strings()
	return func() (backup.Backup, error) { return backup.Parse(*dir, *keep, *recipients) }
}

func newBackupCreate(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("create", "Create an archive of the cluster configuration now. If a node does not answer, the archive is incomplete.")
	read := archiveFlags(c)
	f := newRunningClusterFlags(c, provision.FormatText, provision.FormatJSON)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		b, err := read()
		if err != nil {
			return exitSyntax, err
		}
		return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*backup.BackupReport, error) {
			return backup.Create(ctx, cluster, b)
		})
	}}
}

func newBackupTimer(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("timer", "Create an archive every day. Installs a systemd timer on a node. An alert fires if the newest archive is too old.")
	node := c.Arg("node", "Node for the timer and the archives. quorate must be installed on it, see `quorate setup`.").Required().String()
	read := archiveFlags(c)
	f := newRunningClusterFlags(c, provision.FormatText)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		b, err := read()
		if err != nil {
			return exitSyntax, err
		}
		return withCluster(f, stdout, stderr, func(ctx context.Context, cluster *operation.Cluster) (*backup.BackupReport, error) {
			err := backup.InstallTimer(ctx, cluster, *node, b)
			if err == nil {
				printText(stdout, "%s creates an archive in %s every day; the first one is complete\nNext step: copy the archives regularly to a machine outside the cluster\n", *node, b.Dir)
			}
			return nil, err
		})
	}}
}

func identityFlag(c *kingpin.CmdClause) *string {
	return c.Flag("key", "Key file, created by `quorate backup key`.").Short('i').Required().PlaceHolder("FILE").String()
}

func newBackupShow(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("show", "List the files of an archive, or compare two archives. Also checks that the archive is not damaged.")
	key := identityFlag(c)
	files := c.Arg("archive", "The archive. Give two to compare them, the older one first.").Required().Strings()
	format := outputFlag(c, provision.FormatText, provision.FormatJSON)

	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		if len(*files) > 2 {
			return exitSyntax, fmt.Errorf("give one archive to list it, or two to compare them, not %d", len(*files))
		}
		ids, err := backup.ReadKey(*key)
		if err != nil {
			return exitFailed, err
		}

		var r *backup.ArchiveReport
		if len(*files) == 1 {
			r, err = backup.ShowArchive((*files)[0], ids)
		} else {
			r, err = backup.CompareArchives((*files)[0], (*files)[1], ids)
		}
		if err != nil {
			return exitFailed, err
		}

		if *format == provision.FormatJSON {
			return 0, ui.WriteJSON(stdout, r)
		}
		printText(stdout, "%s", r.Text())
		return 0, nil
	}}
}

func newBackupExtract(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("extract", "Extract files of an archive into a new directory. This restores nothing on the nodes; `quorate runbook restore-configuration` explains how to do that.")
	key := identityFlag(c)
	dir := c.Flag("to", "Empty or new directory for the files.").Required().PlaceHolder("DIR").String()
	archive := c.Arg("archive", "The archive.").Required().String()
	names := c.Arg("name", "Files or directories to extract, such as nodes/pve1/etc/network. Default: all.").Strings()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		ids, err := backup.ReadKey(*key)
		if err != nil {
			return exitFailed, err
		}
		n, err := backup.ExtractArchive(*archive, *dir, ids, *names...)
		if err != nil {
			return exitFailed, err
		}
		printText(stdout, "extracted %d files to %s\nNext step: remove this directory when you have finished, because it contains secrets\n", n, *dir)
		return 0, nil
	}}
}
