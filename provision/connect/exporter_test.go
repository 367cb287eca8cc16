package connect

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

const dropInDir = "/etc/systemd/system/quorate@pve.service.d"

func TestTheDropInOfAnLXCImageHidesNoFileFromTheService(t *testing.T) {
	w := newWorld(t)
	empty := w.files("/")
	w.connect(w.host(1))

	// The next run upgrades the only drop-in of a release.
	must(t, w.Remove(instance{name: "pve"}.credentialsDropIn()))
	w.write(dropInDir+"/connect.conf", stored.Machine(t, storedConnected)[dropInDir+"/connect.conf"].Text, 0o644)
	wantText(t, w.connect(""), "restart quorate@pve")

	// systemd reads the drop-ins in the order of their names.
	afterImage := ""
	for _, file := range slices.Sorted(maps.Keys(w.files(dropInDir))) {
		if path.Base(file) > "zzz-lxc-service.conf" {
			afterImage += w.read(file)
		}
	}
	for _, name := range []string{"flags", "token", "ca.pem", "web.yml", "page.pem", "page-ca.json", "watch.json"} {
		wantText(t, afterImage, "\nLoadCredential="+name+":/etc/quorate/pve/"+name+"\n")
	}

	w.remove("")
	wantSameFiles(t, w.files("/"), empty)
}

func TestAFailedStartNamesNestingOnlyInAnLXCContainer(t *testing.T) {
	for manager, want := range map[string]bool{"lxc\n": true, "systemd-nspawn\n": false} {
		w := newWorld(t)
		w.write("/run/systemd/container", manager, 0o644)
		w.OnUnit = func(string, string) error { return errors.New("exit status 1") }
		if _, err := w.try(w.newRun(w.host(1)), (*Run).Connect); err == nil || strings.Contains(w.output, "needs nesting") != want {
			t.Errorf("in %s%s", manager, w.output)
		}

		w.OnUnit = w.runUnit
		w.connect(w.host(1))
		w.wantWorking("pve", 3)
	}
}
