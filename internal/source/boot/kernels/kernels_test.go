package kernels

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestNewestKernel(t *testing.T) {
	for _, tt := range []struct{ name, boot, want string }{
		{"9 and 10", "vmlinuz-6.8.12-9-pve\nvmlinuz-6.8.12-10-pve\ninitrd.img-6.9.0-1-pve", "6.8.12-10-pve"},
		{"different number of digits", "vmlinuz-6.14.11-3-pve vmlinuz-6.8.12-39-pve", "6.14.11-3-pve"},
		{"same numbers", "vmlinuz-6.8.12-9 vmlinuz-6.8.12-9-pve", "6.8.12-9-pve"},
		{"none", "grub config-6.8", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := newestKernel(strings.Fields(tt.boot)); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestARebootIsPendingIfItStartsAnotherKernel(t *testing.T) {
	const older, newer = "6.8.12-9-pve", "6.8.12-10-pve"
	both := []string{"vmlinuz-" + older, "vmlinuz-" + newer}
	for name, tt := range map[string]struct {
		running, pinned string
		files           []string
		pending, known  bool
	}{
		"the newest runs":           {running: newer, files: both, known: true},
		"a newer one is installed":  {running: older, files: both, pending: true, known: true},
		"the running one is pinned": {running: older, pinned: older, files: both, known: true},
		"an older one is pinned":    {running: newer, pinned: older, files: both, pending: true, known: true},
		"no kernel is installed":    {running: older, files: []string{"grub"}},
		"the directory is missing":  {running: older},
	} {
		files := fstest.MapFS{"proc/sys/kernel/osrelease": {Data: []byte(tt.running + "\n")}}
		if tt.pinned != "" {
			files["etc/kernel/proxmox-boot-pin"] = &fstest.MapFile{Data: []byte(tt.pinned + "\n")}
		}
		for _, file := range tt.files {
			files["boot/"+file] = &fstest.MapFile{}
		}
		root := t.TempDir()
		if err := os.CopyFS(root, files); err != nil {
			t.Fatal(err)
		}

		if pending, known, err := RebootPending(root); pending != tt.pending || known != tt.known || err != nil {
			t.Errorf("%s: pending is %v, known is %v, error %v", name, pending, known, err)
		}
	}
}
