package hardware

import (
	"log/slog"
	"strings"
	"testing"
)

func TestWithoutSmartctlDisksAreUnknownAndLostOnesStayLost(t *testing.T) {
	for name, program := range map[string]string{
		"the scan fails":            "#!/bin/sh\nexit 1\n",
		"it is gone after the scan": strings.Replace(answeringSmartctl, "exec ", `rm "$0"; exec `, 1),
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t, nil)
			m.expect("sda A ok, sdb B ok", "sda", healthy("A"), "sdb", healthy("B"))
			m.expect("sda A ok, sdb B missing", "sda", healthy("A"))

			m.write("smartctl", program)
			for _, want := range []string{"sda A unknown, sdb B missing", "sda A unknown, sdb B unknown"} {
				if got, err := m.read("sda", healthy("A")); got != want || err == nil {
					t.Errorf("got %q, %v; want %q and an error", got, err, want)
				}
				m.restart()
			}
		})
	}
}

// recordedAnswer returns an output of smartctl 7.4 for a disk of QEMU.
func recordedAnswer(t *testing.T, name string) string {
	answer := readText("testdata/smartctl", name+".json")
	if answer == "" {
		t.Fatalf("there is no recording %s", name)
	}
	return answer
}

func TestTheStatesOfRecordedDisks(t *testing.T) {
	withUSBDisk(t, "").expect("nvme0 OSD ok, sda ROOT ok, sdb  virtual, sdc  unreadable, sde PLAIN no_data with report",
		"nvme0", recordedAnswer(t, "nvme"),
		"sda", recordedAnswer(t, "sata"),
		"sdb", recordedAnswer(t, "usb-stick"),
		"sdc", recordedAnswer(t, "offline"),
		"sde", recordedAnswer(t, "scsi-without-health"))
}

func TestTheReasonForAnUnreadableDiskIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	m := newMachine(t, nil)
	m.reader.LogTo(slog.New(slog.NewTextHandler(&log, nil)))
	m.expect("sda  unreadable", "sda", recordedAnswer(t, "offline"))
	m.expect("sda  unreadable", "sda", recordedAnswer(t, "offline"))
	m.expect("sda A ok", "sda", healthy("A"))

	for _, want := range []string{`"disk is unreadable" disk=/dev/sda`, "failed: No such device", "disk answers again"} {
		if strings.Count(log.String(), want) != 1 {
			t.Errorf("want %q once:\n%s", want, &log)
		}
	}
}
