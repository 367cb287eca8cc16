package setup

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// cephCaps are the capabilities of the exporter's Ceph user, as pairs of daemon and rights. With fewer rights, commands to the managers
// hang.
var cephCaps = []string{"mon", "allow r", "mgr", "allow r"}

// cephNode returns an online member through which Ceph can be read, and the monitors. The exporters also read a Ceph that the cluster file
// does not describe, so all nodes are asked in that case.
func cephNode(o *op.Op) (string, map[string]pve.CephDaemon, error) {
	if o.Want().Ceph.Declared() {
		return cephop.Node(o)
	}
	return cephop.NodeAmong(o, o.Names())
}

// needCephNode is like cephNode, but returns an error if there is no monitor.
func needCephNode(o *op.Op) (string, error) {
	node, monitors, err := cephNode(o)
	if err == nil && len(monitors) == 0 {
		return "", errors.New("no node with Ceph is online in the cluster: start these nodes, and run apply again")
	}
	return node, err
}

// runCeph runs a command on a node with Ceph, and returns its output.
func runCeph(o *op.Op, c nodes.Command) (string, error) {
	node, err := needCephNode(o)
	if err != nil {
		return "", err
	}
	return o.Output(node, c)
}

// needsCephUser returns whether the exporters get a Ceph user. They get the default user only if the cluster has Ceph, or gets it in
// this run.
func needsCephUser(o *op.Op) (bool, error) {
	user := o.Want().Monitoring.Cephx
	if user.Name == "" {
		return false, nil
	}
	isDefault := user.Name == nodes.ExporterCephUser && user.Keyring == nodes.ExporterKeyring
	createsCeph := o.Want().Ceph.Declared() && o.RunsStep("ceph-mons")
	if !isDefault || createsCeph {
		return true, nil
	}

	_, monitors, err := cephNode(o)
	return len(monitors) > 0, err
}

// cephKeyring returns the keyring of the exporter's Ceph user, or "" if the user does not exist yet.
func cephKeyring(o *op.Op) (string, error) {
	node, monitors, err := cephNode(o)
	if err != nil || len(monitors) == 0 {
		return "", err
	}
	return cephKeyringAt(o, node)
}

// cephKeyringAt asks Ceph on a node for the keyring of the exporter's user. It returns "" if the user does not exist.
func cephKeyringAt(o *op.Op, node string) (string, error) {
	keyring, err := o.Output(node, nodes.ShowCephClient(o.Want().Monitoring.Cephx.Name))
	if nodes.ExitedWith(err, 2) { // ENOENT: the user does not exist
		return "", nil
	}
	o.Redact.Add(keyOf(keyring))
	return keyring, err
}

func planCephUser(e *op.Env) engine.Change {
	name := e.Want().Monitoring.Cephx.Name
	caps := strings.Join(cephCaps, " ")
	return op.WithDetails(engine.Change{
		Text: "create the Ceph user " + name, Path: "cephx/" + name, To: caps, Action: engine.Create,
		Do: e.Do(func(o *op.Op) error {
			if _, err := createCephUser(o); err != nil {
				return err
			}
			// A cluster that was upgraded from an older Ceph still creates keys of the insecure type aes.
			return rotateOldKey(o)
		}),
	}, caps)
}

// createCephUser returns the keyring of the exporter's Ceph user. It creates the user if it does not exist.
func createCephUser(o *op.Op) (string, error) {
	keyring, err := runCeph(o, nodes.CreateCephClient(o.Want().Monitoring.Cephx.Name, cephCaps...))
	o.Redact.Add(keyOf(keyring))
	return keyring, err
}

// planKeyring plans the keyring of the exporter on a node. keyring is "" if the Ceph user does not exist yet.
func planKeyring(o *op.Op, node, keyring string) ([]engine.Change, error) {
	want := o.Want().Monitoring.Cephx
	have, err := o.ReadFile(node, want.Keyring)
	if err != nil {
		return nil, err
	}
	o.Redact.Add(keyOf(have))
	if keyring != "" && keyOf(have) == keyOf(keyring) {
		return nil, nil
	}

	text := "write the key of " + want.Name + " to " + want.Keyring
	c := fileChange(o.Env, node, text, "keyring"+want.Keyring, have, "key of "+want.Name, func(o *op.Op) error { return writeKeyring(o, node) })
	if cephconf.TypeOf(keyOf(keyring)) == cephconf.AES256K {
		c.Note, err = whyLibradosIsTooOld(o, node)
	}
	return []engine.Change{c}, err
}

// writeKeyring writes the current key of the exporter's Ceph user to a node.
//
// If the exporter runs with another key, it is stopped and started again. That is needed because it does not reload its key, and because it
// may still have an old librados in memory after a package update. If the run is interrupted in between, the next run starts the exporter.
func writeKeyring(o *op.Op, node string) error {
	m := o.Want().Monitoring
	keyring, err := createCephUser(o)
	if err != nil {
		return err
	}
	have, err := o.ReadFile(node, m.Cephx.Keyring)
	if err != nil {
		return err
	}
	o.Redact.Add(keyOf(have))
	if have != "" && keyOf(have) == keyOf(keyring) {
		return nil
	}

	write := nodes.WriteFile(m.Cephx.Keyring, "0600", []byte(keyring))
	if have == "" || !m.Exporter.Install {
		return o.Run(node, write)
	}
	active, err := o.IsActive(node, exporterUnit)
	if err != nil {
		return err
	}
	if !active {
		return o.Run(node, write)
	}

	if err := o.Run(node, nodes.Change("systemctl", "stop", exporterUnit), write); err != nil {
		return err
	}
	return o.Run(node, nodes.StartService(exporterUnit)...)
}

// keyOf returns the key in a keyring, or "".
func keyOf(keyring string) string {
	for line := range strings.Lines(keyring) {
		if name, key, ok := strings.Cut(line, "="); ok && strings.TrimSpace(name) == "key" {
			return strings.TrimSpace(key)
		}
	}
	return ""
}
