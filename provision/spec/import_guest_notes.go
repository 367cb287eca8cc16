package spec

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

var (
	// hardwareSetting matches settings of a VM without which it may not start on a new cluster. Each gets a note of its own.
	hardwareSetting = regexp.MustCompile(`^(bios|machine|args|efidisk0|tpmstate0|(hostpci|usb|virtiofs)\d+)$`)
	// cloudInitSetting matches the settings that Proxmox VE gives to cloud-init.
	cloudInitSetting = regexp.MustCompile(`^(ci(user|password|custom|type|upgrade)|sshkeys|nameserver|searchdomain|ipconfig\d+)$`)
	// generatedSetting matches what Proxmox VE writes into each configuration by itself.
	generatedSetting = regexp.MustCompile(`^(digest|meta|smbios1|vmgenid)$`)
)

// omitHardware names the hardware of a VM that the cluster file cannot describe.
func (i *importer) omitHardware(f pve.Guest, vm pve.VM) {
	for _, key := range sortedKeys(vm.Rest) {
		if hardwareSetting.MatchString(key) {
			i.omit("%s of %s", key, f)
		}
	}
}

// omitSettings names the other settings of a VM that its description g lacks. described has those that g covers, besides drives and cards. The
// notes have no values, because cipassword, args and description can hold secrets.
func (i *importer) omitSettings(f pve.Guest, vm pve.VM, g Guest, described map[string]bool) {
	drives, cards := vm.Drives(), vm.Cards()
	ofNewVM := pve.Settings{"ostype": "l26", "scsihw": "virtio-scsi-single", "boot": g.BootOrder()}

	var ofCloudInit, others []string
	for _, key := range sortedKeys(vm.Rest) {
		_, isDrive := drives[key]
		_, isCard := cards[key]
		switch {
		case isDrive:
			others = append(others, otherOptions(key, drives[key].Options, "size", "media", "cache", "discard", "ssd", "iothread")...)
		case isCard:
			others = append(others, otherOptions(key, cards[key].Rest)...)
		case described[key], generatedSetting.MatchString(key), vm.Rest[key] == ofNewVM[key]:
		case hardwareSetting.MatchString(key): // omitHardware names it
		case cloudInitSetting.MatchString(key):
			ofCloudInit = append(ofCloudInit, key)
		default:
			others = append(others, key)
		}
	}

	others = slices.Concat(others, otherOptions("cpu", vm.CPU, "", "cputype"), otherOptions("agent", vm.Agent, "", "enabled"))

	if len(ofCloudInit) > 0 {
		i.omit("cloud-init settings of %s: %s", f, strings.Join(ofCloudInit, ", "))
	}
	if len(others) > 0 {
		i.omit("other settings of %s: %s", f, strings.Join(others, ", "))
	}
}

// otherOptions names the options of a setting that are not in described: "backup of scsi0".
func otherOptions(setting string, options pve.Properties, described ...string) (names []string) {
	for _, key := range sortedKeys(options) {
		if !slices.Contains(described, key) {
			names = append(names, key+" of "+setting)
		}
	}
	return names
}

// omitReplication names each replication job, with the command that creates it.
func (i *importer) omitReplication() {
	byID := func(a, b pve.ReplicationConfig) int {
		return cmp.Or(cmp.Compare(a.Guest, b.Guest), cmp.Compare(a.ID, b.ID))
	}
	for _, job := range slices.SortedFunc(slices.Values(i.inventory.Replication.Or(nil)), byID) {
		command := job.CreateCommand()
		if rate := job.Rest["rate"]; rate != "" {
			command += " --rate " + rate
		}
		if job.Disabled.V {
			command += " --disable 1"
		}
		if job.Removal == "" {
			i.omit("replication job %s: on a new cluster, run `%s` after apply", job.ID, command)
		}
	}
}
