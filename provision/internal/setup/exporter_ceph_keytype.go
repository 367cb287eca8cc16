package setup

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// libradosPackage is the Debian package of the library with which the exporter reads Ceph. The exporter does not use the kernel's Ceph
// client, so only this package must support a new type of key.
const libradosPackage = "librados2"

// planKeyType plans to replace the exporter's cephx key if it has the insecure type aes. While such a key exists, Ceph raises a health
// check, and Proxmox VE's tool neither replaces the key nor disables the type.
func planKeyType(o *op.Op, keyring string) ([]engine.Change, error) {
	due, obstacle, err := checkKeyReplacement(o, keyring)
	if err != nil || !due {
		return nil, err
	}
	name := o.Want().Monitoring.Cephx.Name
	c := engine.Change{Path: "cephx/" + name + "/key"}
	if obstacle != "" {
		c.Action = engine.Noop
		c.Text = "the key of " + name + " keeps the insecure type aes: " + obstacle
		return []engine.Change{c}, nil
	}

	c.Action = engine.Update
	c.From = string(cephconf.AES)
	c.To = string(cephconf.AES256K)
	c.Text = "replace the key of " + name + " by one of the type aes256k on all nodes, and restart the exporters"
	c.Note = "copies of the old key on other machines stop working"
	c.Do = o.Do(replaceKey)
	return []engine.Change{c}, nil
}

// checkKeyReplacement checks whether the exporter's Ceph key should be replaced. due is true if the key has the old type aes although the
// monitors allow aes256k. obstacle then says what prevents the replacement, or is "" if nothing does.
func checkKeyReplacement(o *op.Op, keyring string) (due bool, obstacle string, err error) {
	if cephconf.TypeOf(keyOf(keyring)) != cephconf.AES {
		return false, "", nil
	}
	node, err := needCephNode(o)
	if err != nil {
		return false, "", err
	}
	status, err := op.OfNode(o, node, pve.ReadCephStatus)
	if err != nil || !status.AllowsKeys(cephconf.AES256K) {
		return false, "", err
	}
	if obstacle, err = whyKeyUsersWouldBreak(o, keyring); err != nil || obstacle != "" {
		return true, obstacle, err
	}
	obstacle, err = whyCephIsTooOld(o, node)
	return true, obstacle, err
}

// whyKeyUsersWouldBreak returns why this run cannot give a new key to everything that uses the old one, or "" if it can.
func whyKeyUsersWouldBreak(o *op.Op, keyring string) (string, error) {
	m := o.Want().Monitoring
	byHand := fmt.Sprintf("; run `%s`, and copy the new key to all its users", rotateKeyCommand(m.Cephx.Name))
	switch {
	case !m.Exporter.Install:
		return "the file does not install the exporters" + byHand, nil
	case !hasOnlyExporterCaps(keyring, m.Cephx.Name):
		return "its rights are not those of an exporter, so other programs may use it" + byHand, nil
	case o.SomeNodes:
		return "all nodes need the new key; run this command without --nodes", nil
	}

	unlisted, err := unlistedMember(o)
	if err != nil || unlisted == "" {
		return "", err
	}
	return "all nodes need the new key; add " + unlisted + " to the file", nil
}

// hasOnlyExporterCaps returns whether the user in a keyring has exactly the capabilities in cephCaps.
func hasOnlyExporterCaps(keyring, name string) bool {
	file, err := cephconf.Parse([]byte(keyring))
	if err != nil {
		return false
	}
	want := map[string]string{"key": keyOf(keyring)}
	for pair := range slices.Chunk(cephCaps, 2) {
		want["caps_"+pair[0]] = pair[1]
	}
	return maps.Equal(file[name], want)
}

// whyCephIsTooOld returns a message if librados on a node or a Ceph manager cannot use a key of the type aes256k, and "" if all can. The
// versions of the managers are read from cephNode.
func whyCephIsTooOld(o *op.Op, cephNode string) (string, error) {
	for _, node := range o.Names() {
		if old, err := whyLibradosIsTooOld(o, node); err != nil || old != "" {
			return old, err
		}
	}
	managers, err := cephop.Daemons(o, cephNode, "mgr")
	if err != nil {
		return "", err
	}
	for _, name := range slices.Sorted(maps.Keys(managers)) {
		if !cephconf.HasAES256K(string(managers[name].Version)) {
			return "the manager " + name + " does not run Ceph " + cephconf.AES256KReleases + " or later; restart it, and run this command again", nil
		}
	}
	return "", nil
}

// whyLibradosIsTooOld returns a message if librados on a node cannot use a key of the type aes256k, and "" if it can.
func whyLibradosIsTooOld(o *op.Op, node string) (string, error) {
	version, err := o.PackageVersion(node, libradosPackage)
	if err != nil || cephconf.HasAES256K(version) {
		return "", err
	}
	return fmt.Sprintf("%s needs %s %s or later for the type aes256k; update it, and run this command again",
		node, libradosPackage, cephconf.AES256KReleases), nil
}

func rotateKeyCommand(name string) nodes.Command {
	return nodes.Change("ceph", "auth", "rotate", "--key-type="+string(cephconf.AES256K), name)
}

// rotateOldKey gives the exporter's Ceph user a key of the type aes256k, if it has one of the type aes and nothing prevents the
// replacement. The old key stops working.
func rotateOldKey(o *op.Op) error {
	keyring, err := cephKeyring(o)
	if err != nil {
		return err
	}
	due, obstacle, err := checkKeyReplacement(o, keyring)
	if err != nil || !due || obstacle != "" {
		return err
	}
	keyring, err = runCeph(o, rotateKeyCommand(o.Want().Monitoring.Cephx.Name))
	o.Redact.Add(keyOf(keyring))
	return err
}

// replaceKey replaces the exporter's Ceph key and writes it to all nodes. Both are one change, so that no other change can fail in between
// and leave exporters with the invalid key. After an interruption, the next run compares the keyrings on the nodes with the key in Ceph,
// and writes those that differ.
func replaceKey(o *op.Op) error {
	if err := rotateOldKey(o); err != nil {
		return err
	}
	var failed []error
	for _, node := range o.Names() {
		failed = append(failed, op.Advise(writeKeyring(o, node), node, "run this command again: the exporter needs the new key to read Ceph"))
	}
	return errors.Join(failed...)
}
