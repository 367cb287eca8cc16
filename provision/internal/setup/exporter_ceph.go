package setup

import (
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// cephCaps are the rights of the exporter's Ceph user. With fewer rights, commands to managers hang.
var cephCaps = []string{"mon", "allow r", "mgr", "allow r"}

// cephKeyring returns the keyring of the exporter's Ceph user, or "" if the user does not exist yet.
func cephKeyring(o *op.Op) (string, error) {
	node, monitors, err := cephop.Node(o)
	if err != nil || len(monitors) == 0 {
		return "", err
	}
	return cephKeyringAt(o, node)
}

// cephKeyringAt is cephKeyring from a node that has Ceph.
func cephKeyringAt(o *op.Op, node string) (string, error) {
	keyring, err := o.Output(node, nodes.ShowCephClient(o.Want().Monitoring.Cephx.Name))
	if nodes.ExitedWith(err, 2) { // the user does not exist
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
			return rotateOldKey(o) // an updated cluster still creates keys of the old type
		}),
	}, caps)
}

// createCephUser returns the keyring of the exporter's Ceph user. It creates the user if it does not exist.
func createCephUser(o *op.Op) (string, error) {
	keyring, err := cephop.Run(o, nodes.CreateCephClient(o.Want().Monitoring.Cephx.Name, cephCaps...))
	o.Redact.Add(keyOf(keyring))
	return keyring, err
}

// planKeyring plans the keyring of the exporter on a node. keyring is "" if the Ceph user does not exist yet.
func planKeyring(o *op.Op, node, keyring string) ([]engine.Change, error) {
	want := o.Want().Monitoring.Cephx
	if want.Name == "" {
		return nil, nil
	}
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

// writeKeyring writes the key that Ceph has to a node. An exporter that runs with another key is restarted: it keeps its key, and it can
// still have a librados from before an update. After an interruption it is stopped, and the next run starts it.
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
