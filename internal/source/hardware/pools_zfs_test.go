package hardware

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source"
)

func TestZFSPoolsHaveTheirErrorsAndSpace(t *testing.T) {
	for _, c := range []struct {
		state, status, list string
		errors              ZFSErrors
		full                bool
	}{
		{"online", "zpool-healthy", "zfs-free", ZFSErrors{Known: true}, false},
		{"online", "zpool-healthy", "zfs-full", ZFSErrors{Known: true}, true},
		{"online", "zpool-checksum", "zfs-free", ZFSErrors{Known: true, Checksum: 1}, false},
		{"online", "zpool-damaged", "zfs-free", ZFSErrors{Known: true, Checksum: 2, Data: 1}, false},
		{"degraded", "zpool-degraded", "zfs-free", ZFSErrors{Known: true}, false},
		{"suspended", "zpool-healthy", "zfs-full", ZFSErrors{}, false}, // no program runs
	} {
		got, err := poolReader(t, map[string]string{
			zfsStats + "/arcstats":      "",
			zfsStats + "/$import/state": "TRANSITIONING\n",
			zfsStats + "/tank/state":    strings.ToUpper(c.state) + "\n",
			"zpool":                     printing("status -p tank", recordedPools(t, c.status)),
			"zfs":                       printing("list -Hp -o used,available tank", recordedPools(t, c.list)),
		}).read(t.Context())
		if err != nil || got.ReadAt.IsZero() || len(got.ZFS) != 1 {
			t.Fatalf("%+v: got %+v, %v", c, got, err)
		}

		if p := got.ZFS[0]; p.Name != "tank" || p.State != c.state || p.Errors != c.errors || p.IsFull() != c.full {
			t.Errorf("%+v: got %+v", c, p)
		}
	}
}

func TestAZpoolThatHangsIsStartedOnceAndCostsOnlyItsValues(t *testing.T) {
	r := poolReader(t, map[string]string{
		zfsStats + "/hangs/state": "DEGRADED\n",
		zfsStats + "/tank/state":  "ONLINE\n",
		"status":                  recordedPools(t, "zpool-checksum"),
		"zpool":                   "#!/bin/sh\ncd \"${0%/*}\"; if [ $3 = hangs ]; then cat disk; else cat status; fi\n",
		"zfs":                     printing("list -Hp -o used,available tank", recordedPools(t, "zfs-free")),
	})
	r.limit = time.Hour
	r.zfsDetails["hangs"] = source.NewFlight[ZFSPool](source.NewStats("ZFS", nil), time.Millisecond)
	disk := filepath.Join(r.root, "disk")
	if err := syscall.Mkfifo(disk, 0o600); err != nil {
		t.Fatal(err)
	}

	// The reason "stuck" means that no program was started.
	for _, reason := range []string{"timeout", "stuck"} {
		got, err := r.read(t.Context())
		if source.Reason(err) != reason || !got.ReadAt.IsZero() || len(got.ZFS) != 2 {
			t.Fatalf("want the reason %s: %+v, %v", reason, got, err)
		}
		if got.ZFS[0] != (ZFSPool{Name: "hangs", State: "degraded"}) || got.ZFS[1].Errors.Checksum == 0 {
			t.Errorf("got %+v", got.ZFS)
		}
	}

	if err := os.WriteFile(disk, nil, 0o600); err != nil { // ends the program
		t.Fatal(err)
	}
}

func TestTheErrorsOfZFSAreRightOrUnknown(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	head, _, _ := strings.Cut(recordedPools(t, "zpool-checksum"), "\ttank ")

	for range 500 {
		status := head
		want := ZFSErrors{Known: true, Data: 1 + random.Uint64N(1000)}
		for range 1 + random.IntN(6) {
			read, write, checksum := random.Uint64N(3), random.Uint64N(1000), random.Uint64()
			want.Read = max(want.Read, read)
			want.Write = max(want.Write, write)
			want.Checksum = max(want.Checksum, checksum)
			status += fmt.Sprintf("\t  %s  %s %5d %5d %5d%s\n",
				pick("raidz2-0", "sda3", "12345678901234567890", "errors:"), pick("ONLINE", "FAULTED"), read, write, checksum,
				pick("", "  (resilvering)", "  too many errors", "  was /dev/sdb1"))
			status += pick("", "\tlogs\t\n", "\tspares\n\t  sdc  INUSE  currently in use\n")
		}
		status += fmt.Sprintf("\nerrors: %d data errors, use '-v' for a list\n", want.Data)

		if got, err := parseZFSErrors(status); got != want || err != nil {
			t.Fatalf("%s: %+v, %v", status, got, err)
		}
		part := status[:random.IntN(len(status))]
		if got, err := parseZFSErrors(part); got != want && (got.Known || err == nil) {
			t.Fatalf("%s: %+v, %v", part, got, err)
		}
	}
}
