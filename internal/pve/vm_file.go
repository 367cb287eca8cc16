package pve

import (
	"maps"
	"strings"
)

// ParseVMFile reads the file of a VM in /etc/pve. As the API does, it applies the section [PENDING], and leaves out snapshots and the
// password for cloud-init (parse_vm_config in PVE::QemuServer). The result has no digest, and its description is still percent-encoded.
func ParseVMFile(text string) VM {
	current, pending := Settings{}, Settings{}
	section := current
	for line := range strings.Lines(strings.ToValidUTF8(text, "\ufffd")) {
		line = strings.TrimSpace(line)
		key, value, isSetting := strings.Cut(line, ":")
		switch {
		case strings.EqualFold(line, "[PENDING]"):
			section = pending
		case strings.HasPrefix(line, "["):
			section = Settings{}
		case strings.HasPrefix(line, "#"):
			section["description"] += line[1:] + "\n"
		case key == "cdrom": // an old name
			section["ide2"] = strings.TrimSpace(value)
		case key == "cipassword":
			section[key] = "**********"
		case isSetting:
			section[key] = strings.TrimSpace(value)
		}
	}

	for _, key := range ParseList(pending["delete"]) {
		delete(current, strings.TrimPrefix(key, "!")) // ! marks a forced removal
	}
	delete(pending, "delete")
	maps.Copy(current, pending)

	var vm VM
	readObject(current, &vm)
	return vm
}
