package repair

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// backupDir is where the configuration is saved before a node is removed. `quorate backup` uses the same directory by default.
const backupDir = "/var/backups/quorate"

const clusterArchive = "etc-pve.tar.gz"

// saveConfiguration saves /etc/pve and the maps of Ceph on another member, and returns the place as NODE:DIRECTORY. The copy outlasts changes
// of the cluster's secrets. So it is encrypted for the keys of the daily backup, or else it has only files without passwords.
func saveConfiguration(o *op.Op, node string, v nodeView) (string, error) {
	files, err := readConfiguration(o, v)
	if err != nil {
		return "", err
	}
	online := v.others
	if v.online {
		online = append(slices.Clone(online), node)
	}
	recipients, err := op.OnNodes(o, online, backupRecipients)
	if err != nil {
		return "", err
	}

	member := v.state.SourceNode
	if len(recipients) > 0 {
		files, err = encrypted(files, recipients)
	} else {
		o.Report.Progress(member, "no online node has `quorate backup timer`, so the copy is not encrypted, and lacks the files "+
			"that can have keys or passwords, except the settings of guests")
		delete(files, nodes.CephKeysFile)
		delete(files, nodes.CephOptionsFile) // modules of the manager keep passwords there
		files[clusterArchive], err = withoutSecrets(files[clusterArchive])
	}
	if err != nil {
		return "", fmt.Errorf("save the configuration: %w", err)
	}

	dir := path.Join(backupDir, "before-removing-"+node+"-"+o.Clock.Now().UTC().Format("20060102T150405Z"))
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := o.Run(member, nodes.WriteFile(path.Join(dir, name), "0600", files[name])); err != nil {
			return "", err
		}
	}
	return member + ":" + dir, nil
}

// readConfiguration returns an archive of /etc/pve and the maps of Ceph, by the names of their files.
func readConfiguration(o *op.Op, v nodeView) (map[string][]byte, error) {
	archive, err := o.Output(v.state.SourceNode, nodes.PackClusterFiles())
	if err != nil && !nodes.ExitedWith(err, 1) { // tar exits with 1 if a file has changed while it was read
		return nil, err
	}
	files := map[string][]byte{clusterArchive: []byte(archive)}
	if v.ceph.commandNode == "" {
		return files, nil
	}

	for name, command := range nodes.CephInventory() {
		text, err := cephop.Shell{Op: o, Node: v.ceph.commandNode}.Output(command)
		if err != nil {
			return nil, err
		}
		files[name] = []byte(text)
	}
	return files, nil
}

// backupRecipients returns the public keys in the service that `quorate backup timer` has written on a node, if there is one.
func backupRecipients(o *op.Op, node string) (all []age.Recipient, err error) {
	service, err := o.ReadFile(node, nodes.BackupServiceFile)
	for line := range strings.Lines(service) {
		if !strings.HasPrefix(line, "ExecStart=") {
			continue
		}
		for word := range strings.FieldsSeq(line) {
			if r, err := age.ParseX25519Recipient(strings.TrimPrefix(strings.Trim(word, `"`), "--for=")); err == nil {
				all = append(all, r)
			}
		}
	}
	return all, err
}

// encrypted returns each file as NAME.age.
func encrypted(files map[string][]byte, recipients []age.Recipient) (map[string][]byte, error) {
	out := map[string][]byte{}
	for name, data := range files {
		var text bytes.Buffer
		w, err := age.Encrypt(&text, recipients...)
		if err != nil {
			return nil, err
		}
		_, err = w.Write(data)
		if err := errors.Join(err, w.Close()); err != nil {
			return nil, err
		}
		out[name+".age"] = text.Bytes()
	}
	return out, nil
}

// withoutSecrets returns a compressed archive of /etc/pve with only the files for which isKeptUnencrypted is true.
func withoutSecrets(archive []byte) ([]byte, error) {
	unzipped, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, err
	}
	var result bytes.Buffer
	zipped := gzip.NewWriter(&result)
	in, out := tar.NewReader(unzipped), tar.NewWriter(zipped)

	for {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			err = errors.Join(out.Close(), zipped.Close())
			return result.Bytes(), err
		}
		if err != nil {
			return nil, err
		}
		if !isKeptUnencrypted(header.Name) {
			continue
		}
		if err := out.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := io.Copy(out, in); err != nil {
			return nil, err
		}
	}
}

// isKeptUnencrypted reports whether an entry of the archive is needed to undo a removal, and has no key. Proxmox VE keeps secrets outside
// of priv too: in the settings of SDN, realms, metric servers and the HTTP proxy. So a file that is not listed here counts as secret.
func isKeptUnencrypted(name string) bool {
	patterns := []string{
		"corosync.conf", "ceph.conf", "storage.cfg", "replication.cfg", "jobs.cfg", "vzdump.cron", "ha/*", "mapping/*.cfg", "firewall/*.fw",
		"nodes/*/config", "nodes/*/host.fw", "nodes/*/qemu-server/*.conf", "nodes/*/lxc/*.conf",
	}
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match("etc/pve/"+pattern, name) // the patterns are valid
		return matches
	})
}
