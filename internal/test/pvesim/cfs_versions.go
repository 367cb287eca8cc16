package pvesim

import (
	"fmt"
	"strings"
	"time"
)

// cfsVersions counts the changes that the pmxcfs of one node has seen since its start.
type cfsVersions struct {
	started time.Time
	texts   map[string]string // by key in .version
	counts  map[string]int
}

// file returns .version for the current files. It has the layout of cfs_create_version_msg, without the files that are not simulated.
func (v *cfsVersions) file(n *node, files map[string]string) string {
	if v.counts == nil || !v.started.Equal(n.booted) {
		*v = cfsVersions{started: n.booted, texts: map[string]string{}, counts: map[string]int{}}
	}
	var out strings.Builder
	count := func(key, text string) {
		if last, seen := v.texts[key]; !seen || last != text {
			v.texts[key] = text
			v.counts[key]++
		}
		fmt.Fprintf(&out, "%q: %d,\n", key, v.counts[key])
	}
	count("clinfo", files[".members"])
	count("vmlist", files[".vmlist"])
	for _, name := range []string{"corosync.conf", storages, "datacenter.cfg", backupJobs, "ha/manager_status", haResources, haRules, haGroups} {
		count(name, files[name])
	}
	return fmt.Sprintf("{\n\"starttime\": %d,\n%s\"kvstore\": {\n%q: {\n}}\n}\n", v.started.Unix(), out.String(), n.name)
}

// takeVersions moves the files with version numbers out of files. They are written last: in pmxcfs, a reader never finds a new
// number beside an old file.
func takeVersions(files map[string]string) map[string]string {
	versions := map[string]string{}
	for _, name := range []string{".vmlist", ".version"} {
		if text, exists := files[name]; exists {
			versions[name] = text
			delete(files, name)
		}
	}
	return versions
}
