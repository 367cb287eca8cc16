package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/steps"
)

func newOSDCommands(app *kingpin.Application) []subcommand {
	parent := app.Command("osd", "Replace the disks of Ceph.")
	c := parent.Command("replace", "Replace the failing or dead disk of an OSD. Moves its data to other OSDs first if it fits there, and else requires enough complete copies on other OSDs. Shows the changes first and asks. Run it again with --disk when the new disk is there, or after an interruption. docs/guides/recover.md describes it.")
	osd := c.Arg("id", "The OSD: 3 or osd.3.").Required().String()
	disk := c.Flag("disk", "Create the new OSD on the empty disk with this serial number or path.").PlaceHolder("SERIAL").String()
	db := c.Flag("db-disk", "Put the DB on this disk, if the disk with the old DB was replaced too.").PlaceHolder("SERIAL").String()
	f := newJobFlags(c)
	return []subcommand{{c, func(stdout, stderr io.Writer) (int, error) {
		id, err := pve.ParseOSDID(*osd)
		if err != nil {
			return exitSyntax, err
		}
		if *db != "" && *disk == "" {
			return exitSyntax, errors.New("--db-disk needs --disk")
		}
		again := fmt.Sprintf("quorate osd replace %d%s", id, f.clusterFlags())
		return f.runReplacement(stdout, stderr, &replacement{OSD: &steps.OSDReplacement{ID: int(id), Disk: *disk, DBDisk: *db, Again: again}})
	}}}
}

// jobParallel is how many nodes a replacement changes at the same time.
const jobParallel = 4

// newJobFlags adds the flags of commands that replace a disk or a node. These commands have neither --target nor --nodes, because they
// cannot run in part. Their --timeout is long, because Ceph can move data for days.
func newJobFlags(c *kingpin.CmdClause) *provisionFlags {
	f := &provisionFlags{
		connectionFlags: newRunningClusterFlags(c, "text", "json", "jsonl"),
		target:          new(string),
		nodes:           new(string),
		ignore:          new(string),
		parallel:        new(jobParallel),
	}
	f.addApplyFlags(c)
	c.GetFlag("timeout").Default("72h")
	return f
}
