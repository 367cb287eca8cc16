package pve

import (
	"encoding/json"
	"maps"
	"testing"
)

func TestAnObjectKeepsWhatWeHaveNoWordFor(t *testing.T) {
	var s Settings
	if err := json.Unmarshal([]byte(`{"iface":"vmbr0","type":"bridge","cidr":"10.0.0.1/24","cidr6":"no address at all","bridge_ports":"eno1  eno2","mtu":"9000","autostart":1,"bridge_fd":0,
		"options":["post-up true"],"comments":"by hand\n","gateway":null}`), &s); err != nil {
		t.Fatal(err)
	}
	var i Interface
	readObject(s, &i)
	if i.MTU != 9000 || !i.Auto.V || len(i.Ports) != 2 || i.Address6.IsValid() || i.Rest["comments"] != "by hand\n" || i.Rest["cidr6"] != "no address at all" {
		t.Errorf("%+v", i)
	}
	again := settings(i)
	s["bridge_ports"] = "eno1 eno2"
	if !maps.Equal(s, again) {
		t.Errorf("read   %v\nwritten %v", s, again)
	}
	want, changes := Edit(i, func(i *Interface) { i.MTU = 0; i.Ports = i.Ports.With("eno3") })
	if len(changes) != 2 || i.MTU != 9000 || len(i.Ports) != 2 || want.Rest["comments"] != "by hand\n" {
		t.Errorf("%v; before %+v", changes, i)
	}
	p := Interfaces("pve1").params(i, want)
	if p["delete"] != "mtu" || p["bridge_ports"] != "eno1 eno2 eno3" || p["cidr"] != "10.0.0.1/24" || p["cidr6"] != "no address at all" || p["type"] != "bridge" {
		t.Errorf("a PUT sends %v", p)
	}
	if _, sent := p["bridge_fd"]; sent {
		t.Error("a PUT sends what it does not take")
	}
}

func TestWhatIsNotSaidIsItsDefault(t *testing.T) {
	for _, tt := range []struct {
		name       string
		have, want BackupJob
		changes    int
	}{
		{"enabled", BackupJob{}, BackupJob{Enabled: Bool{true, true}}, 0},
		{"disabled", BackupJob{}, BackupJob{Enabled: Bool{false, true}}, 1},
		{"the same guests", BackupJob{VMIDs: List{"1", "2"}}, BackupJob{VMIDs: List{"2", "1"}}, 0},
		{"no guests", BackupJob{VMIDs: List{"1"}}, BackupJob{}, 1},
	} {
		if got := Differences(tt.have, tt.want); len(got) != tt.changes {
			t.Errorf("%s: %v, want %d changes", tt.name, got, tt.changes)
		}
	}
}

func TestADriveNamesTheKeyOfAVolumeThatNeedsIt(t *testing.T) {
	for text, want := range map[string]string{
		"file=local:vm-100-disk-0,size=8G": "local:vm-100-disk-0,size=8G",
		"file=/mnt/a=b.raw,size=8G":        "file=/mnt/a=b.raw,size=8G",
		"file= /mnt/a.raw":                 "/mnt/a.raw",
	} {
		if got := ParseDrive(text).String(); got != want {
			t.Errorf("%q is written as %q, not %q", text, got, want)
		}
	}
}

// FuzzGuestSettings: what is read of a disk or card and written again means the same.
func FuzzGuestSettings(f *testing.F) {
	f.Add("vm-storage:vm-100-disk-0,size=8G,discard=on")
	f.Add("virtio=BC:24:11:00:00:01,bridge=vmbr0,firewall=1,tag=5")
	f.Add("model=e1000,macaddr=BC:24:11:00:00:01")
	f.Add("model=unknown,macaddr=BC:24:11:00:00:01")
	f.Add("model=a=b")
	f.Add("=a=b,c=d")
	f.Fuzz(func(t *testing.T, s string) {
		if once, twice := ParseDrive(s).String(), ParseDrive(ParseDrive(s).String()).String(); once != twice {
			t.Errorf("drive %q, then %q", once, twice)
		}
		if once, twice := ParseCard(s).String(), ParseCard(ParseCard(s).String()).String(); once != twice {
			t.Errorf("card %q, then %q", once, twice)
		}
	})
}
