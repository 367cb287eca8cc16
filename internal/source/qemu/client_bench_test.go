package qemu

import (
	"bytes"
	"syscall"
	"testing"
	"time"
)

// cpuTime returns the CPU time of this process.
func cpuTime(t testing.TB) time.Duration {
	t.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkQuery measures a request. The fake QEMU runs in the same process and is included.
func BenchmarkQuery(b *testing.B) {
	for name, migrate := range map[string]string{
		"idle":      `{}`,
		"migrating": string(recordedReplies(b)[3]),
	} {
		b.Run(name, func(b *testing.B) {
			f := newFake(b, 16, func(c *fakeClient) {
				c.send(greeting)
				c.quick(migrate)
			})
			c := newClient(generous)
			b.ReportAllocs()
			began := cpuTime(b)
			for b.Loop() {
				if _, err := c.Query(b.Context(), f.path, false); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(cpuTime(b)-began)/float64(b.N)/1e3, "cpu-µs/op")
		})
	}
}

// quick replies without parsing the commands, because its CPU time is included.
func (c *fakeClient) quick(migrate string) {
	replies := [...]string{`{"return": {}, "id": `, `{"return": ` + migrate + `, "id": `,
		`{"return": {"status": "running", "singlestep": false, "running": true}, "id": `}
	buf := make([]byte, 0, 4096)
	for _, reply := range replies {
		line, err := c.r.ReadSlice('\n')
		if err != nil {
			return
		}
		id, _, _ := bytes.Cut(bytes.TrimPrefix(line, []byte(`{"id":`)), []byte(","))
		buf = append(append(append(buf[:0], reply...), id...), "}\n"...)
		if _, err := c.Write(buf); err != nil {
			return
		}
	}
	c.r.ReadSlice('\n')
}
