package main

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func newNodeCommands(app *kingpin.Application) []subcommand {
	c := app.Command("node", "Add a node, remove one, or let a reinstalled one join.")
	return []subcommand{newNodeAdd(c), newNodeRemove(c)}
}

// nodeFlags adds the flags of both commands, and returns a function that reads them.
func nodeFlags(c *kingpin.CmdClause) func(node string, stderr io.Writer) provision.NodeChange {
	off := c.Flag("stays-off", "Confirm by the name of the node that its dead system is off and never starts again. Without this flag, the command asks for the name.").PlaceHolder("NODE").String()
	deb := c.Flag("package", "Install this Debian package of quorate as the exporter. The default is the program that runs.").PlaceHolder("FILE").String()
	return func(node string, stderr io.Writer) provision.NodeChange {
		terminal := &provision.Terminal{In: os.Stdin, Out: stderr}
		return provision.NodeChange{Node: node, StaysOff: *off, Ask: terminal.Ask, Package: *deb}
	}
}

func newNodeRemove(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("remove", "Remove a living or a dead node from the cluster. Moves its guests and the data of its OSDs, replaces its Ceph monitor and its pager, and removes its keys. Shows the changes first and asks. After an interruption, run it again. If only its boot disk is dead, use `quorate node add` instead. docs/replace.md describes it.")
	node := c.Arg("node", "Name of the node.").Required().String()
	change, f := nodeFlags(c), newJobFlags(c)
	rotateCA := rotateCAFlag(c)
	accept := c.Flag("accept", "Migrate guests in spite of these risks (separated by commas), as `quorate migrate` does.").PlaceHolder("RISK,…").String()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			s.RotateCA = *rotateCA
			return s.RemoveNode(ctx, change(*node, stderr), list(*accept))
		})
	}}
}

func newNodeAdd(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("add", "Add a new machine, or one that was installed again. It gets the networks, the Ceph release and the monitoring of the other nodes. A machine with the name of a dead member keeps its OSDs and its guests. Shows the changes first and asks. After an interruption, run it again. The password of root is read from "+rootPassword+", or asked for. docs/replace.md describes it.")
	address := c.Arg("address", "IP address of the machine, or ADDRESS:PORT if SSH does not use port 22.").Required().String()
	chosen := c.Flag("nic", "Give the machine this address in a network of the cluster, and this port. Repeat the flag for each network. The default follows the other nodes.").PlaceHolder("ADDRESS[=PORT]").Strings()
	change, f := nodeFlags(c), newJobFlags(c)
	rotateCA := rotateCAFlag(c)
	f.ignore = ignoreFlag(c)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		nics, err := parseNICs(*chosen)
		if err == nil {
			_, err = provision.FileForMachines(spec.Secret{}, []string{*address})
		}
		if err != nil {
			return exitSyntax, err
		}
		return f.withConnection(stderr, func(ctx context.Context, l connection) (int, error) {
			if ssh := &l.spec.Spec.Access.SSH; ssh.Password.IsZero() && os.Getenv(rootPassword) != "" {
				ssh.Password = spec.SecretEnv(rootPassword)
			}
			s := f.session(stdout, stderr, l)
			machine, err := s.FindMachine(ctx, *address, l.how)
			if err != nil {
				return exitUnreachable, errors.New(l.redact.Clean(err.Error()))
			}
			if l.fleet, err = provision.Connect(ctx, provision.WithNode(l.spec, machine), l.terminal, l.redact, l.how); err != nil {
				return exitUnreachable, err
			}
			defer l.fleet.Close()
			s = f.session(stdout, stderr, l)
			s.RotateCA = *rotateCA
			return s.AddNode(ctx, change(machine.Name, stderr), machine, nics)
		})
	}}
}

func parseNICs(texts []string) (nics []spec.NIC, err error) {
	for _, text := range texts {
		nic, err := provision.ParseNIC(text)
		if err != nil {
			return nil, err
		}
		nics = append(nics, nic)
	}
	return nics, nil
}
