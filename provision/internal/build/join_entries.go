package build

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/pve"
)

// A configEntry is one user, job, key or option in a file of /etc/pve.
type configEntry struct {
	name  string // is shown in the plan
	value string // is only compared, because it can contain a secret
}

// missingEntries returns the names of the entries of own that ofCluster does not have.
func missingEntries(own, ofCluster []configEntry) (names []string) {
	kept := map[string]bool{}
	for _, e := range ofCluster {
		kept[e.value] = true
	}

	for _, e := range own {
		if !kept[e.value] {
			names = append(names, e.name)
		}
	}
	return slices.Compact(names)
}

// entryParser returns the function that splits a file in /etc/pve of a node into entries, or nil if the file is compared as a whole.
func entryParser(file, node string) func(text string) []configEntry {
	switch file {
	case "jobs.cfg":
		return jobEntries
	case "user.cfg":
		return lineParser(userEntry)
	case "datacenter.cfg":
		return lineParser(optionEntry)
	case "vzdump.cron":
		return lineParser(cronEntry)
	case "priv/authorized_keys":
		return lineParser(func(line string) configEntry { return keyEntry(line, node) })
	}
	return nil
}

// lineParser returns a parser for a file with one entry in each line. parse returns the zero value for a line without an entry.
func lineParser(parse func(line string) configEntry) func(string) []configEntry {
	return func(text string) (entries []configEntry) {
		for line := range strings.Lines(text) {
			if e := parse(strings.TrimSpace(line)); e.name != "" {
				entries = append(entries, e)
			}
		}
		return entries
	}
}

func jobEntries(text string) (entries []configEntry) {
	for _, s := range pve.ParseSections(text) {
		entries = append(entries, configEntry{s.Type + " job " + s.ID, fmt.Sprint(s)})
	}
	return entries
}

// userEntry reads "TYPE:ID:…" or "acl:PROPAGATE:PATH:WHO:ROLES:". The installer writes fewer empty fields at the end than the API.
func userEntry(line string) configEntry {
	line = strings.TrimRight(line, ":")
	fields := strings.Split(line, ":")
	switch {
	case len(fields) < 2, strings.HasPrefix(line, "#"), line == "user:root@pam:1:0":
		return configEntry{}
	case fields[0] == "acl" && len(fields) > 3:
		return configEntry{"permission of " + fields[3] + " on " + fields[2], line}
	case fields[1] == "root@pam":
		return configEntry{"e-mail address or other details of root@pam", line}
	}
	return configEntry{fields[0] + " " + fields[1], line}
}

// optionEntry reads "KEY: VALUE". The comments of datacenter.cfg are the notes of the datacenter.
func optionEntry(line string) configEntry {
	if strings.HasPrefix(line, "#") {
		return configEntry{"notes", line}
	}
	key, value, found := strings.Cut(line, ":")
	if !found {
		return configEntry{}
	}
	return configEntry{key, key + ":" + strings.TrimSpace(value)}
}

func cronEntry(line string) configEntry {
	if line == "" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "PATH=") {
		return configEntry{}
	}
	return configEntry{"/etc/pve/vzdump.cron", line}
}

// keyEntry reads a line of authorized_keys. It skips the node's own key, which the join adds to the cluster.
func keyEntry(line, node string) configEntry {
	key, comment, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
	if err != nil || comment == "root@"+node {
		return configEntry{}
	}
	fingerprint := ssh.FingerprintSHA256(key)
	return configEntry{cmp.Or(comment, fingerprint), fingerprint}
}
