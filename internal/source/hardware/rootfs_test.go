package hardware

import (
	"syscall"
	"testing"
)

func TestTheStateOfTheRootFileSystem(t *testing.T) {
	const sandbox = "90 60 8:0 / / ro,nosuid,relatime shared:5 master:1 - "
	for _, tt := range []struct {
		name, mounts string
		readErr      error
		want         RootState
	}{
		{"only the sandbox is read-only", sandbox + "ext4 /dev/sda rw,errors=remount-ro", nil, RootOK},
		{"remounted", sandbox + "ext4 /dev/sda ro,errors=remount-ro", nil, RootFailed},
		{"a new ext4 after an error", sandbox + "ext4 /dev/sda rw,emergency_ro", nil, RootFailed},
		{"ext4 on LVM continues after an error", sandbox + "ext4 /dev/mapper/pve-root rw", nil, RootFailed},
		{"XFS has shut down", sandbox + "xfs /dev/sda rw", syscall.EIO, RootFailed},
		{"no file can be opened", sandbox + "xfs /dev/sda rw", syscall.EMFILE, RootUnknown},
		{"a degraded pool", sandbox + "zfs rpool/ROOT/pve-1 rw,xattr", nil, RootOK},
		{"a suspended pool", sandbox + "zfs dead/ROOT/pve-1 rw,xattr", nil, RootFailed},
		{"a container", sandbox + "overlay overlay ro,lowerdir=/a:/b", nil, RootUnknown},
		{"a covered mount", sandbox + "ext4 /dev/sdb ro\n" + sandbox + "btrfs /dev/sda rw", nil, RootOK},
	} {
		r := NewRootReader()
		r.readFile = func(string) ([]byte, error) { return nil, tt.readErr }
		r.root = files(t, map[string]string{
			"proc/self/mountinfo":            tt.mounts,
			"proc/spl/kstat/zfs/rpool/state": "DEGRADED\n",
			"proc/spl/kstat/zfs/dead/state":  "SUSPENDED\n",
			"dev/mapper/pve-root":            "-> dev/dm-1",
			"dev/dm-1":                       "",
			"sys/fs/ext4/dm-1/errors_count":  "2\n",
		})

		wantErr := tt.want == RootUnknown && tt.readErr != nil
		if got, err := r.read(t.Context()); got != tt.want || (err != nil) != wantErr {
			t.Errorf("%s: got %v, %v; want %v", tt.name, got, err, tt.want)
		}
	}
}
