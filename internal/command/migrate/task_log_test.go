package migrate

import "testing"

func FuzzParseTransferred(f *testing.F) {
	f.Add("migration active, transferred 22.3 MiB of 64.0 MiB VM-state, 113.0 MiB/s\nmigration completed, transferred 61.5 MiB VM-state\n")
	f.Add("migration active, transferred 99999999999999999999 PiB of 1 PiB VM-state")
	f.Add("migration active, transferred 512.0 B of 4.0 GiB VM-state, 1 KiB/s")
	f.Fuzz(func(t *testing.T, log string) {
		if n := parseTransferred(log); n < 0 {
			t.Errorf("%d bytes", n)
		}
	})
}

func TestParseTransferred(t *testing.T) {
	const mib = 1 << 20
	for log, want := range map[string]int64{
		"": 0,
		"2026-11-21 01:16:30 migration active, transferred 22.5 MiB of 64.0 MiB VM-state, 113.0 MiB/s":                                                                      22*mib + mib/2,
		"migration active, transferred 22.5 MiB of 64.0 MiB VM-state, 1 MiB/s\nmigration completed, transferred 61.5 MiB VM-state":                                          61*mib + mib/2,
		"migration active, transferred 1.5 GiB of 4.0 GiB VM-state (+ 1.0 MiB VFIO-state), 1 MiB/s, VM dirties lots of memory: 2 MiB/s":                                     1536 * mib,
		"migration active, transferred 512.0 B of 4.0 GiB VM-state, 1 KiB/s":                                                                                                512,
		"drive-scsi0: transferred 4.0 GiB of 8.0 GiB (50.00%) in 12s\nmigration active, transferred 1.0 KiB of 4.0 GiB VM-state, 1 KiB/s\ndrive-scsi0: transferred 8.0 GiB": 1024,
	} {
		if got := parseTransferred(log); got != want {
			t.Errorf("%q: %d, want %d", log, got, want)
		}
	}
}
