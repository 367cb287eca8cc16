package pvesim

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// findClusterFiles lists the files of /etc/pve that are not hidden and have more than three bytes.
func findClusterFiles(s *shell) string {
	var out strings.Builder
	files := s.etcPVE()
	for _, name := range sortedKeys(files) {
		if len(files[name]) > 3 && !strings.HasPrefix(path.Base(name), ".") {
			out.WriteString(name + "\x00")
		}
	}
	return out.String()
}

// localVolumes are the names of what a machine has on its own disks. They outlast the definition of a storage, and a join.
type localVolumes struct{ datasets, groups, thinPools []string }

// add notes the location of a storage that was created on the machine. Proxmox VE creates a storage only if it can activate it.
func (v *localVolumes) add(s *object) {
	switch s.kind {
	case "zfspool":
		v.datasets = append(v.datasets, s.set["pool"])
	case "lvm":
		v.groups = append(v.groups, s.set["vgname"])
	case "lvmthin":
		v.groups = append(v.groups, s.set["vgname"])
		v.thinPools = append(v.thinPools, s.set["vgname"]+"/"+s.set["thinpool"])
	}
}

// userFile is user.cfg with users, tokens and permissions.
func (f *cfs) userFile() string {
	var lines []string
	for _, u := range f.objects[users] {
		lines = append(lines, fmt.Sprintf("user:%s:%d:%d:%s:%s:%s:%s::\n",
			u.id, u.num("enable", 1), u.num("expire", 0), u.set["firstname"], u.set["lastname"], u.set["email"], u.set["comment"]))
	}
	for _, t := range f.objects[tokens] {
		lines = append(lines, fmt.Sprintf("token:%s:%d:%d:%s:\n", t.id, t.num("expire", 0), t.num("privsep", 1), t.set["comment"]))
	}

	var rights []string
	for _, a := range f.objects[acls] {
		rights = append(rights, fmt.Sprintf("acl:%s:%s:%s:%s:\n", a.set["propagate"], a.set["path"], a.set["ugid"], a.set["roleid"]))
	}
	slices.Sort(rights)
	return strings.Join(slices.Concat(lines, rights), "")
}
