package chaos

import (
	"fmt"
	"strings"
	"testing/fstest"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/sites"
)

// files returns /etc/pve.
func (k *week) files() fstest.MapFS {
	k.etcMu.Lock()
	defer k.etcMu.Unlock()
	if k.etc != nil && k.etcVersion == k.sequence.version {
		return k.etc
	}
	texts := map[string]string{"storage.cfg": k.storageConfig(), "jobs.cfg": k.jobsConfig(), ".members": k.membersText()}
	var listed, resources []string
	for _, g := range k.guests {
		texts[fmt.Sprintf("%s/%d.conf", pve.GuestDir(g.node.name, g.kind), g.vmid)] = k.described[g].Config
		listed = append(listed, fmt.Sprintf(`"%d": {"node": %q, "type": %q, "version": 1}`, g.vmid, g.node.name, g.kind))
		if g.ha {
			resources = append(resources, strings.Replace(g.haID, ":", ": ", 1)+"\n\tstate "+g.haRequested+"\n")
		}
	}
	texts[".vmlist"] = `{"version": 1, "ids": {` + strings.Join(listed, ", ") + "}}"
	texts["ha/resources.cfg"] = strings.Join(resources, "\n")
	k.etc = fstest.MapFS{}
	k.etcVersion = k.sequence.version
	for _, files := range []map[string]string{texts, k.site.Files} {
		for name, text := range files {
			k.etc[name] = &fstest.MapFile{Data: []byte(text), ModTime: k.clock(-30 * day)}
		}
	}
	return k.etc
}

// membersText returns the file .members of the first node.
func (k *week) membersText() string {
	var nodes []string
	for _, n := range k.nodes {
		nodes = append(nodes, fmt.Sprintf(`%q: {"id": %d, "online": %t, "ip": %q}`, n.name, n.id, n.inRing, addressOf(n)))
	}
	return fmt.Sprintf(`{"nodename": %q, "cluster": {"name": %q, "nodes": %d, "quorate": %t}, "nodelist": {%s}}`,
		k.nodes[0].name, clusterName, len(k.nodes), k.quorate, strings.Join(nodes, ", "))
}

func (k *week) storageConfig() (text string) {
	for _, s := range k.site.Storages {
		text += fmt.Sprintf("%s: %s\n\tcontent %s\n", s.Type, s.ID, s.Content)
		switch s.Type {
		case "dir":
			text += "\tpath /var/lib/vz\n"
		case "nfs":
			text += "\tpath /mnt/pve/" + s.ID + "\n"
		}
		text += "\n"
	}
	return text
}

func (k *week) storageNamed(id string) sites.Storage {
	return where(k.site.Storages, func(s sites.Storage) bool { return s.ID == id })[0]
}

func (k *week) jobsConfig() (text string) {
	for _, job := range k.site.Jobs {
		guests := fmt.Sprint("all 1\n\texclude ", newVMID)
		if job.VMIDs != nil {
			guests = "vmid " + joinNumbers(job.VMIDs, ",")
		}
		text += fmt.Sprintf("vzdump: %s\n\tschedule %s\n\t%s\n\tenabled 1\n\tmode %s\n\tstorage %s\n\n", job.ID, job.Schedule, guests, job.Mode, job.Storage)
	}
	return text
}

func joinNumbers(numbers []int, separator string) string {
	var words []string
	for _, n := range numbers {
		words = append(words, fmt.Sprint(n))
	}
	return strings.Join(words, separator)
}

// rootOf returns the paths and the USB devices of a machine.
func rootOf(machine sites.Node) fstest.MapFS {
	root := fstest.MapFS{}
	for _, name := range machine.Paths {
		root[name[1:]] = &fstest.MapFile{}
	}
	for port, id := range machine.USB {
		vendor, product, _ := strings.Cut(id, ":")
		root["sys/bus/usb/devices/"+port+"/idVendor"] = &fstest.MapFile{Data: []byte(vendor + "\n")}
		root["sys/bus/usb/devices/"+port+"/idProduct"] = &fstest.MapFile{Data: []byte(product + "\n")}
	}
	return root
}
