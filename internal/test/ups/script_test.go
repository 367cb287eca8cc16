package ups

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The programs of this test only write their arguments. Each run of quorate takes $TAKES seconds of the time in a file, and fails.
func TestTriesOfTheScriptShareOneTimeLimit(t *testing.T) {
	for _, c := range []struct{ event, takes, want string }{
		{"primary", "50", "--within 120s --stay-on\n--within 70s --stay-on\n--within 20s --stay-on\npoweroff\n"},
		{"primary", "120", "--within 120s --stay-on\npoweroff\n"},
		{"secondary", "70", "--within 120s\n--within 50s\npoweroff\n"},
		{"battery", "300", "--within 480s --stay-on --by-ups\n--within 180s --stay-on --by-ups\n"},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"script":    exampleFiles(t)["quorate"],
			"now":       "1000\n",
			"date":      "#!/bin/sh\nread now <now; echo $now\n",
			"sleep":     "#!/bin/sh\n",
			"systemctl": "#!/bin/sh\necho \"$*\"\n",
			"quorate":   "#!/bin/sh\nshift 2; echo \"$*\"; read now <now; echo $((now + TAKES)) >now; exit 1\n",
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "script", c.event, "unit")
		cmd.Dir = dir
		cmd.Env = []string{"PATH=" + dir, "TAKES=" + c.takes}
		if out, err := cmd.CombinedOutput(); string(out) != c.want {
			t.Errorf("%s, with tries of %s s: %v\n%swant\n%s", c.event, c.takes, err, out, c.want)
		}
	}
}

func TestAfterACrashOnBatteryTheScriptWakesTheNodesUntilThereIsQuorum(t *testing.T) {
	// pve3 was off before the power failed, so it stays off.
	const members = `{
"nodename": "pve1",
"version": 7,
"cluster": { "name": "small", "version": 3, "nodes": 3, "quorate": 1 },
"nodelist": {
  "pve1": { "id": 1, "online": 1, "ip": "10.0.10.11"},
  "pve2": { "id": 2, "online": 1, "ip": "10.0.10.12"},
  "pve3": { "id": 3, "online": 0}
  }
}
`
	dir := t.TempDir()
	for name, text := range map[string]string{
		"script":              exampleFiles(t)["quorate"],
		"sleep":               "#!/bin/sh\n",
		"quorate":             "#!/bin/sh\n",
		"cat":                 "#!/bin/sh\ntest $1 = /etc/pve/.members && set members\nexec /bin/cat $1\n",
		"members":             members,
		"corosync-quorumtool": "#!/bin/sh\ntest -e pve2 && echo 'Quorate:   Yes' || echo 'Quorate:   No'\n",
		"pvenode":             "#!/bin/sh\necho \"$*\"; : >$2\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	for _, step := range []struct{ event, want string }{
		{"onbatt", ""},
		{"boot", ""},
		{"onbatt", ""},
		{"wake", ""}, // the mains are still off
		{"online", ""},
		{"wake", "wakeonlan pve1\nwakeonlan pve2\n"},
	} {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "./script", step.event, "unit")
		cmd.Dir = dir
		cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin"}
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != step.want {
			t.Errorf("%s: %v\n%swant\n%s", step.event, err, out, step.want)
		}
	}
}
