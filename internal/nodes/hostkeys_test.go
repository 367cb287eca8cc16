package nodes

import (
	"strings"
	"testing"
)

func TestAChangedHostKeyNamesTheRepair(t *testing.T) {
	for file, want := range map[string]string{
		"":                         "correct hostKey in the cluster file",
		"/root/.ssh/known_hosts":   "run `ssh-keygen -R 10.0.0.2`",
		"/etc/ssh/ssh_known_hosts": "run `pvecm updatecerts` on it",
	} {
		err := &HostKeyError{Node: "pve2", Addr: "10.0.0.2:22", File: file}
		if !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v", file, err)
		}
	}
}
