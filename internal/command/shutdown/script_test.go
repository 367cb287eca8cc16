package shutdown

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The script runs in a directory that stands for /, with programs that only note their arguments.
func TestScriptStartsTheClusterWithoutQuorate(t *testing.T) {
	testkit.Slow(t)
	state := savedState{
		Nodes:  []string{"pve1", "pve2", "pve3"},
		Guests: []Guest{{VMID: 100, Kind: "qemu", Node: "pve1"}, {VMID: 101, Node: "pve2"}, {VMID: 110, Node: "pve1"}},
		HA:     map[string]pve.HARequest{"vm:100": "started"},
		Flags:  []string{noout},
	}
	const guests = "pvesh --nooutput create /nodes/localhost/startall --force 1 --vms 100,110\n"
	const restore = "ha-manager set vm:100 --state started\npvesh create /cluster/ha/status/arm-ha\nceph osd unset noout\n"
	const resume, ceph, reload = "quorate shutdown --resume --timeout=8760h\n", "ceph pg stat\n", "systemctl daemon-reload\n"
	const start = "systemctl start --no-block pve-ha-crm pve-ha-lrm pvestatd pvescheduler\n" + guests + ceph + guests + "ha-manager status\n"
	const read = "pvesh get /cluster/ha/resources/vm:100 --output-format json\n"
	const reset = read + "ha-manager set vm:100 --state disabled\nha-manager set vm:100 --state started\n"
	const failed = "service vm:100 (pve2, error)"
	outputs := map[string]map[string]string{ // by case and program
		"HA has given up":             {"ha-manager": failed, "pvesh": `{"state":"started"}`},
		"HA has failed to stop it":    {"ha-manager": failed, "pvesh": `{"state":"stopped"}`},
		"a person has disarmed HA":    {"ha-manager": "fencing disarmed, resource mode: freeze\n" + failed},
		"another guest has the error": {"ha-manager": "service vm:1000 (pve2, error)"},
	}
	const queued = "stop vm:100 0\n"
	for _, tt := range []struct {
		name, exit, state, request, want string
	}{
		{"quorate works", "0", "{}", "", resume + reload},
		{"quorate is gone", "127", "{}", "", resume + ceph + start + restore + reload},
		{"HA has a queued stop", "127", "{}", "", resume + ceph + start + queued + restore + reload},
		{"quorate fails", "2", "{}", "", strings.Repeat(resume, 3) + ceph + start + restore + reload},
		{"only the nodes have the state", "127", "", "", resume + ceph + start + restore + reload},
		{"the cluster runs already", "127", `{"late":true}`, "", resume + ceph + start + reload},
		{"HA has given up", "127", `{"late":true}`, "", resume + ceph + start + reset + reload},
		{"HA has failed to stop it", "127", `{"late":true}`, "", resume + ceph + start + read + reload},
		{"a person has disarmed HA", "127", `{"late":true}`, "", resume + ceph + start + reload},
		{"another guest has the error", "127", `{"late":true}`, "", resume + ceph + start + reload},
		{"the cluster is wanted off", "127", "{}", `{"request":{"off":true}}`, resume},
	} {
		t.Run(tt.name, func(t *testing.T) {
			root := t.TempDir()
			text, err := renderScript(state, "pve1")
			if err != nil {
				t.Fatal(err)
			}
			inRoot := strings.NewReplacer(" /etc/", " "+root+"/etc/", " /run/", " "+root+"/run/", " /var/", " "+root+"/var/")
			files := map[string]string{
				"/etc/pve/priv/known_hosts": "",
				scriptFile:                  inRoot.Replace(string(text)),
				startDropIn:                 dropInText,
				stateFile:                   tt.state,
				requestFile:                 tt.request,
				"/etc/pve/.members": `"cluster": { "name": "lab", "version": 3, "nodes": 3, "quorate": 1 },
"pve2": { "id": 2, "online": 1, "ip": "192.0.2.2"},
"pve3": { "id": 3, "online": 0}`,
				"/etc/pve/nodes/pve2/lrm_status": `{"mode":"restart"}`,
				"/etc/pve/nodes/pve3/lrm_status": `{"mode":"restart"}`,
				"/bin/sleep":                     "#!/bin/sh\ntest $1 != 5 || kill $PPID\n", // it would wait for ever
			}
			if strings.Contains(tt.want, queued) { // a master reads the queue while the script waits
				files[haQueueFile] = queued
				files["/bin/sleep"] += "test $1 = 10 || exit 0\ncd " + root + "\ncat ." + haQueueFile + " >>calls\nrm ." + haQueueFile + "\n"
			}
			if tt.state == "" {
				delete(files, stateFile)
				files[nodeStateFile] = "{}"
			}
			for name, exit := range map[string]string{"quorate": tt.exit, "pvesh": "0", "ceph": "0", "ha-manager": "0", "systemctl": "0"} {
				files["/bin/"+name] = "#!/bin/sh\necho " + name + ` "$@" >>` + root + "/calls\necho '" + outputs[tt.name][name] + "'\nexit " + exit + "\n"
			}
			write := func(files map[string]string) {
				for name, content := range files {
					if err := os.MkdirAll(filepath.Dir(root+name), 0o755); err != nil {
						t.Fatal(err)
					}
					if err := os.WriteFile(root+name, []byte(content), 0o755); err != nil {
						t.Fatal(err)
					}
				}
			}
			run := func() []byte {
				sh := exec.CommandContext(t.Context(), "sh", root+scriptFile)
				sh.Env = []string{"PATH=" + root + "/bin:" + os.Getenv("PATH")}
				out, _ := sh.CombinedOutput() // the calls show what it has done
				return out
			}
			write(files)
			out := run()
			if calls, _ := os.ReadFile(root + "/calls"); string(calls) != tt.want {
				t.Errorf("got\n%swant\n%s%s", calls, tt.want, out)
			}
			for node, want := range map[string]bool{"pve2": false, "pve3": strings.Contains(tt.want, restore)} {
				status, err := os.ReadFile(root + "/etc/pve/nodes/" + node + "/lrm_status")
				if err != nil || (string(status) == `{"mode":"shutdown"}`) != want {
					t.Errorf("the LRM of %s has %s: %v", node, status, err)
				}
			}
			if _, err := os.Stat(root + startDropIn); (err != nil) != strings.Contains(tt.want, start) {
				t.Errorf("the drop-in: %v", err)
			}
			if !strings.Contains(tt.want, restore) {
				return
			}
			// A node with its own state comes late. Only the settings of another shutdown are still to be restored.
			for i, want := range []bool{false, true} {
				own := state
				own.Began = state.Began.AddDate(0, 0, i)
				if text, err = renderScript(own, "pve3"); err != nil {
					t.Fatal(err)
				}
				write(map[string]string{scriptFile: inRoot.Replace(string(text)), startDropIn: dropInText, nodeStateFile: "{}", "/calls": ""})
				out = run()
				if calls, _ := os.ReadFile(root + "/calls"); strings.Contains(string(calls), restore) != want {
					t.Errorf("a late node of shutdown %d has run\n%s%s", i, calls, out)
				}
			}
		})
	}
}
