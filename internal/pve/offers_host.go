package pve

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/glob"
)

// This file checks the needs that the API does not show. They are read on the node itself: by its exporter, or by a command over SSH.

// HostPath returns the path to test on a node: the node meets the need if that path exists. It returns "" for a need that cannot
// be tested in this way, such as a volume or a PCI device.
func (c FailoverConfig) HostPath(node string, n Need) string {
	switch n.Kind {
	case NeedPath, NeedDevice, NeedOptional, NeedNUMA:
		return n.Name
	case NeedBridge:
		return "/sys/class/net/" + n.Name
	case NeedMapping:
		if mapped := c.Mappings[n.Name][node]; len(mapped) > 0 && strings.HasPrefix(n.Name, "dir/") {
			return mapped[0].Path
		}
	case NeedFile:
		storage := c.Storages[n.Storage()]
		if n.content() == "snippets" && storage.Path != "" && storage.Rest["content-dirs"] == "" {
			return storage.Path + "/" + strings.TrimPrefix(n.Name, storage.ID+":")
		}
	}
	return ""
}

// USBFiles is a glob pattern for the files idVendor and idProduct of each USB device. The directory of a device is named after its port.
const USBFiles = "/sys/bus/usb/devices/*/id[VP]*"

// USBMappings returns for each USB mapping among needs whether its device is plugged into a node (PVE::Mapping::USB). read returns the
// content of the node's USBFiles by path, and is called only if needs has a USB mapping. If read fails, the result is empty.
func (c FailoverConfig) USBMappings(node string, needs []Need, read func() (map[string]string, error)) map[string]bool {
	has := map[string]bool{}
	var usbMappings []string
	for _, n := range needs {
		if n.Kind == NeedMapping && strings.HasPrefix(n.Name, "usb/") {
			usbMappings = append(usbMappings, n.Name)
		}
	}
	if len(usbMappings) == 0 {
		return has
	}

	files, err := read()
	if err != nil {
		return has
	}

	plugged := map[MappedDevice]bool{}
	for name := range files {
		dir := path.Dir(name)
		id := strings.TrimSpace(files[dir+"/idVendor"]) + ":" + strings.TrimSpace(files[dir+"/idProduct"])
		plugged[MappedDevice{ID: id}] = true // for a mapping that allows any port
		plugged[MappedDevice{ID: id, Path: path.Base(dir)}] = true
	}

	for _, name := range usbMappings {
		for _, device := range c.Mappings[name][node] {
			has[name] = plugged[device]
		}
	}
	return has
}

// LocalNeeds returns, by Need.Name, whether the exporter's own node meets the needs of the HA guests. root is the root directory of the
// node. A bind mount or a snippet is not checked if it is on a shared storage, because an access to it can hang.
func (c FailoverConfig) LocalNeeds(node string, root fs.FS) map[string]bool {
	needs := c.Questions(nil).Needs
	has := c.USBMappings(node, needs, func() (map[string]string, error) { return readUSBFiles(root) })
	for _, n := range needs {
		name := path.Clean(c.HostPath(node, n))
		if !path.IsAbs(name) || c.StorageOf(n).IsShared() || isHidden(root, name) {
			continue
		}
		switch _, err := fs.Stat(root, path.Join(".", name)); {
		case err == nil:
			has[n.Name] = true
		case errors.Is(err, fs.ErrNotExist) && n.Kind != NeedBridge: // whether a bridge is missing is left to the API
			has[n.Name] = false
		}
	}
	return has
}

// SandboxHides reports whether a path is in a directory that the exporter's systemd unit replaces by an empty one.
func SandboxHides(name string) bool {
	replaced := []string{"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/", "/usr/lib/modules/"}
	return slices.ContainsFunc(replaced, func(dir string) bool { return strings.HasPrefix(path.Clean(name)+"/", dir) })
}

// isHidden reports whether the sandbox of the exporter hides a path, either directly or after following its symbolic links. A loop of links
// counts as hidden.
func isHidden(root fs.FS, name string) bool {
	const maxLinks = 40
	for range maxLinks {
		if SandboxHides(name) {
			return true
		}
		next := followLink(root, name)
		if next == name {
			return false
		}
		name = next
	}
	return true
}

// followLink replaces the first symbolic link in a path by its target.
func followLink(root fs.FS, name string) string {
	parts := strings.Split(name[1:], "/")
	for i := range parts {
		target, err := fs.ReadLink(root, path.Join(parts[:i+1]...))
		if err != nil {
			continue
		}
		if !path.IsAbs(target) {
			target = path.Join("/", path.Join(parts[:i]...), target)
		}
		return path.Join(target, path.Join(parts[i+1:]...))
	}
	return name
}

func readUSBFiles(root fs.FS) (map[string]string, error) {
	names, err := glob.Files(root, USBFiles[1:])
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for _, name := range names {
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return nil, err
		}
		files[name] = string(text)
	}
	return files, nil
}
