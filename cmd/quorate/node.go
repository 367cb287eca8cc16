package main

import (
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func newNodeCommands(app *kingpin.Application) []subcommand {
	c := app.Command("node", "Add a node, remove one, or let a reinstalled one join.")
	return []subcommand{newNodeAdd(c), newNodeRemove(c)}
}

// nodeFlags adds the flags that `node add` and `node remove` share, and returns the replacement that gets their values.
func nodeFlags(c *kingpin.CmdClause) *replacement {
	r := &replacement{}
	c.Flag("stays-off", "Confirm by the name of the node that its dead system is off and never starts again. Without this flag, the command asks for the name.").PlaceHolder("NODE").StringVar(&r.StaysOff)
	c.Flag("package", "Install this Debian package of quorate as the exporter. The default is the program that runs.").PlaceHolder("FILE").StringVar(&r.Package)
	return r
}

func newNodeRemove(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("remove", "Remove a living or a dead node from the cluster. Moves its guests and the data of its OSDs, replaces its Ceph monitor and its pager, and removes its keys. Shows the changes first and asks. After an interruption, run it again. If only its boot disk is dead, use `quorate node add` instead. docs/guides/recover.md describes it.")
	node := c.Arg("node", "Name of the node.").Required().String()
	r := nodeFlags(c)
	f := newJobFlags(c)
	rotateCA := rotateCAFlag(c)
	accept := c.Flag("accept", "Migrate guests in spite of these risks (separated by commas), as `quorate migrate` does.").PlaceHolder("RISK,…").String()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		r.Node = *node
		r.RotateCA = *rotateCA
		r.Accept = splitList(*accept)
		return f.runReplacement(stdout, stderr, r)
	}}
}

func newNodeAdd(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("add", "Add a new machine, or one that was installed again. It gets the networks, the Ceph release and the monitoring of the other nodes. A machine with the name of a dead member keeps its OSDs and its guests. Shows the changes first and asks. After an interruption, run it again. The password of root is read from "+rootPasswordVariable+", or asked for. docs/guides/recover.md describes it.")
	address := c.Arg("address", "IP address of the machine, or ADDRESS:PORT if SSH does not use port 22.").Required().String()
	chosen := c.Flag("nic", "Give the machine this address in a network of the cluster, and this port. Repeat the flag for each network. The default follows the other nodes.").PlaceHolder("ADDRESS[=PORT]").Strings()
	r := nodeFlags(c)
	f := newJobFlags(c)
	rotateCA := rotateCAFlag(c)
	accept := acceptRefusalsFlag(c)
	f.ignore = ignoreFlag(c)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		nics, err := parseNICs(*chosen)
		if err != nil {
			return exitSyntax, err
		}
		if _, err := provision.FileForMachines(spec.Secret{}, []string{*address}); err != nil { // only checks the address
			return exitSyntax, err
		}

		r.Address = *address
		r.NICs = nics
		r.Accept = splitList(*accept)
		r.RotateCA = *rotateCA
		return f.runReplacement(stdout, stderr, r)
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
