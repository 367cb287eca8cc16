package ceph

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/source"
)

func TestErrorsOfCommandsHaveTheirKind(t *testing.T) {
	for number, want := range map[syscall.Errno]struct {
		kind Kind
		text string
	}{
		syscall.ETIMEDOUT: {ErrTimeout, `timeout of "status"`},
		syscall.ENOTCONN:  {ErrNotConnected, "connection lost"},
		syscall.EACCES:    {ErrRefused, "permission denied; the user needs the caps"},
		syscall.EINVAL:    {ErrCommand, "no reason given (error 22)"},
	} {
		err := commandError("status", number, "")
		if !errors.Is(err, want.kind) || source.Reason(err) != string(want.kind) || !strings.Contains(err.Error(), want.text) {
			t.Errorf("%v: %v", number, err)
		}
	}
	if err := newError(ErrConf, syscall.ENOENT, "cannot read %s", "x"); err.Error() != "cannot read x: no such file or directory" || !errors.Is(err, syscall.ENOENT) {
		t.Errorf("with a cause: %v", err)
	}
}

func TestBlockDevicesOfAnOSD(t *testing.T) {
	for want, m := range map[[3]string]OSDMetadata{
		{"/dev/sda", "/dev/nvme0n1p1", "/dev/nvme0n1p2"}: {Store: "bluestore", Data: "/dev/sda", DB: "/dev/nvme0n1p1", WAL: "/dev/nvme0n1p2"},
		{"", "", ""}:                  {Store: "bluestore", Data: "unknown"},
		{"/dev/sdb", "", "/dev/sdc1"}: {Store: "filestore", Filestore: "/dev/sdb", Journal: "/dev/sdc1", Data: "unknown"},
	} {
		if data, db, wal := m.BlockDevices(); want != [3]string{data, db, wal} {
			t.Errorf("%+v: %q %q %q", m, data, db, wal)
		}
	}
}
