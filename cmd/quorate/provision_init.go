package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// rootPasswordVariable is the environment variable with the password of root on new machines. If it is set, `provision init` writes a
// reference to it into the cluster file.
const rootPasswordVariable = "PVE_ROOT_PASSWORD"

func newProvisionInit(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("init", "Write a commented cluster file. With the addresses of newly installed machines, read their networks and disks; without addresses, write a template.")
	f := newConnectionFlags(c)
	name := c.Flag("name", "Name of the cluster, at most 15 characters.").String()
	machines := c.Arg("address", "Address of each machine, or ADDRESS:PORT if SSH does not use port 22. The first machine creates the cluster.").Strings()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if _, err := os.Stat(*f.file); err == nil {
			return exitFailed, fmt.Errorf("%s already exists: choose another name with -f", *f.file)
		}
		if len(*machines) == 0 {
			return writeNewFile(stdout, *f.file, spec.Starter(), "edit the file, then run `quorate provision validate -f "+*f.file+"`")
		}

		password := spec.SecretPrompt("Password of root on the machines")
		if os.Getenv(rootPasswordVariable) != "" {
			password = spec.SecretEnv(rootPasswordVariable)
		}
		fresh, err := provision.FileForMachines(password, *machines)
		if err != nil {
			return exitSyntax, err
		}
		f.machines = fresh

		return f.withConnection(stderr, func(ctx context.Context, conn connection) (int, error) {
			found, err := provision.ReadMachines(ctx, fresh, conn.fleet, nodes.Want{Now: time.Now})
			if err != nil {
				return exitUnreachable, errors.New(conn.redact.Clean(err.Error()))
			}

			if *name == "" {
				*name = provision.ClusterName(found)
			}
			text, err := spec.Propose(*name, password, found)
			if err != nil {
				return exitFailed, err
			}
			return writeNewFile(stdout, *f.file, text, "read and correct the file, then run `quorate provision apply -f "+*f.file+"`")
		})
	}}
}

// writeNewFile writes text to a new file, and prints next as the next step. For the name "-", it writes only the text to stdout.
func writeNewFile(stdout io.Writer, name string, text []byte, next string) (int, error) {
	if name == "-" || name == "" { // kingpin turns "-f -" into an empty value
		_, err := stdout.Write(text)
		return 0, err
	}
	// With O_EXCL, an existing file is never overwritten.
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return exitFailed, fmt.Errorf("%w: choose another name with -f", err)
	}
	_, err = file.Write(text)
	if err = errors.Join(err, file.Close()); err != nil {
		return exitFailed, err
	}
	printText(stdout, "%s was written.\n\nNext: %s\n", name, next)
	return 0, nil
}
