package connect

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/provision/connect/machine"
)

// One machine, before and after the command has taken over its exporter. The package stack tests the files of Prometheus and Alertmanager.
const (
	storedByHand    = "24f8d7a6/by-hand.tar.gz"
	storedConnected = "b245259e/connect.tar.gz"
)

func TestAStoredInstanceIsGivenBack(t *testing.T) {
	w := newWorld(t)
	for path, f := range stored.Machine(t, storedConnected) {
		if !strings.HasPrefix(path, machine.StateDir+"/stack/") {
			w.write(path, f.Text, f.Mode)
		}
	}
	w.SetUnit("quorate@pve", machine.UnitState{Exists: true, Enabled: true, Active: true})

	i, err := w.newRun("").readInstance("pve")
	must(t, err)
	stored.WantWhole(t, []byte(w.read("/var/lib/quorate-connect/instance-pve.json")), i.record)
	if valuesOf(i.flags.own, flagWebConfig) != nil || !slices.Equal(valuesOf(i.flags.own, flagURL), i.flags.values(flagURL)) {
		t.Errorf("the block in the flags is not told from the user's lines: %+v", i.flags)
	}

	wantText(t, w.remove(""), "restart quorate@pve with its old files")
	want := map[string]string{}
	for path, f := range stored.Machine(t, storedByHand) {
		if strings.HasPrefix(path, instancesDir) {
			want[path] = f.Mode.String() + " " + f.Text
		}
	}
	wantSameFiles(t, w.files(instancesDir), want)
	if w.Exists(machine.StateDir) || w.Exists("/etc/systemd/system/quorate@pve.service.d") {
		t.Error("the record or the drop-in is left")
	}
}

// A new CA would cost each browser its trust.
func TestAStoredPageKeepsItsLoginAndItsCA(t *testing.T) {
	files := stored.Machine(t, storedConnected)
	read := func(name string) []byte { return []byte(files["/etc/quorate/pve/"+name].Text) }
	password, err := secure.ParsePagePassword(secure.PagePassword, read(secure.PagePassword))
	must(t, err)
	had := secure.Page{
		Password:  password,
		WebConfig: read(secure.PageWebConfig),
		KeyPair:   read(secure.PageKeyPair),
		CA:        read(secure.PageCA),
		Secrets:   read(secure.PageSecrets),
	}
	monitor := secure.Node{Name: "monitor", Addr: netip.MustParseAddr("192.0.2.7")}
	nextDay := time.Date(2027, 1, 10, 0, 0, 0, 0, time.UTC)

	page, err := had.Completed("home", monitor, nextDay)
	if err != nil || !reflect.DeepEqual(page, had) {
		t.Errorf("a later run changes the files of the page (error %v)", err)
	}

	page, err = had.Completed("home", monitor, nextDay.AddDate(20, 0, 0))
	if err != nil || slices.Equal(page.KeyPair, had.KeyPair) || !slices.Equal(page.CA, had.CA) {
		t.Errorf("the stored CA has not renewed the certificate (error %v)", err)
	}
}

func TestAStoredInstanceOfANewMachineIsRemoved(t *testing.T) {
	w := newWorld(t)
	for path, f := range stored.Machine(t, "8f85599b/connect.tar.gz") {
		if !strings.HasPrefix(path, machine.StateDir+"/stack/") {
			w.write(path, f.Text, f.Mode)
		}
	}
	w.SetUnit("quorate@pve", machine.UnitState{Exists: true, Enabled: true, Active: true})

	i, err := w.newRun("").readInstance("pve")
	must(t, err)
	stored.WantWhole(t, []byte(w.read("/var/lib/quorate-connect/instance-pve.json")), i.record)
	if len(i.flags.values(flagURL)) != 3 || i.token == "" {
		t.Errorf("the instance lacks a URL or its token: %+v", i.flags)
	}

	w.remove("")
	for _, path := range []string{machine.StateDir, "/etc/systemd/system/quorate@pve.service.d", "/etc/quorate/pve/password"} {
		if w.Exists(path) {
			t.Errorf("%s is left", path)
		}
	}
}
