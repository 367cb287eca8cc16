package connect

import "testing"

func TestTheAlertsFileIsThatOfTheClusterWithTheHost(t *testing.T) {
	w := newWorld(t)
	for name, host := range map[string]string{"pve": "192.0.2.11", "lab": "[2001:db8::1]"} {
		w.write(instancesDir+"/"+name+"/flags", "--pve.url=https://"+host+":8006\n--pve.token-file=token\n", 0o600)
		w.write(instancesDir+"/"+name+"/token", "a@pve!b=00000000-0000-0000-0000-000000000000\n", 0o600)
		w.write(instancesDir+"/"+name+"/alerts.yaml", "# "+name, 0o644)
	}

	for host, want := range map[string]string{"192.0.2.11": "# pve", "2001:db8::1": "# lab", "192.0.2.1": ""} {
		file, err := w.newRun("").AlertsFile([]string{"192.0.2.99", host})
		must(t, err)
		got := ""
		if file != nil {
			got = string(file.Text)
		}
		if got != want {
			t.Errorf("%s has the file %q, want %q", host, got, want)
		}
	}
}
