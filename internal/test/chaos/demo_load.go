package chaos

import (
	"math"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/text/measured"
)

const (
	guestCores = 4
	guestDisk  = 32 << 30 // in bytes

	// flowSwing is how far the traffic of a guest differs from its mean, as a share of it.
	flowSwing = 0.9

	// The mean sizes of a guest's requests to Ceph, in bytes.
	readSize  = 48 << 10
	writeSize = 20 << 10
)

// A wave is a factor that varies around 1 with time. It is a sum of sine waves, so that a counter of it needs no state.
type wave [3]struct{ height, period, phase float64 }

// newWave returns a wave between 1 - swing and 1 + swing. The same number and purpose give the same wave.
func newWave(number int, purpose string, swing float64) (w wave) {
	r := newRandom(uint64(number), purpose)
	for i, period := range []time.Duration{11 * time.Minute, 4 * time.Minute, 90 * time.Second} {
		w[i].height = swing / float64(len(w))
		w[i].period = period.Seconds() * (0.7 + 0.6*r.Float64())
		w[i].phase = 2 * math.Pi * r.Float64()
	}
	return w
}

func (w wave) at(t time.Duration) float64 {
	sum := 1.0
	for _, part := range w {
		sum += part.height * math.Sin(2*math.Pi*t.Seconds()/part.period+part.phase)
	}
	return sum
}

// area returns the integral of the wave between two times, in seconds.
func (w wave) area(from, to time.Duration) float64 {
	sum := (to - from).Seconds()
	for _, part := range w {
		speed := 2 * math.Pi / part.period
		sum += part.height / speed * (math.Cos(speed*from.Seconds()+part.phase) - math.Cos(speed*to.Seconds()+part.phase))
	}
	return sum
}

// A workload is the mean load of a guest. cpu and memory are shares of its limits, and the others are in MB/s.
type workload struct{ cpu, memory, received, sent, read, written float64 }

// workloadOf returns the load that suits the name of a guest.
func workloadOf(g *guest) workload {
	switch strings.TrimRight(g.name, "0123456789") {
	case "db":
		return workload{0.52, 0.86, 3, 9, 46, 24}
	case "ci-runner", "worker":
		return workload{0.68, 0.62, 14, 2, 18, 15}
	case "files":
		return workload{0.12, 0.44, 7, 26, 27, 7}
	case "gitlab":
		return workload{0.31, 0.78, 2, 11, 8, 3}
	case "web":
		return workload{0.22, 0.48, 4, 6, 0.8, 0.3}
	case "erp", "mail":
		return workload{0.14, 0.57, 0.6, 0.9, 2, 1.5}
	}
	return workload{0.03, 0.21, 0.05, 0.08, 0.02, 0.05}
}

// A flow is data that a guest moves.
type flow struct {
	rate  float64 // in bytes per second
	total int64   // in bytes, since the start of the guest
}

// A guestLoad is what a running guest uses at one time. cpu and memory are shares of its limits.
type guestLoad struct {
	cpu, memory                   float64
	received, sent, read, written flow
}

func (d *Demo) loadOf(g *guest) guestLoad {
	now, usual := d.week.now, workloadOf(g)
	flowOf := func(purpose string, megabytes float64) flow {
		w := newWave(g.vmid, purpose, flowSwing)
		return flow{1e6 * megabytes * w.at(now), int64(1e6 * megabytes * w.area(min(g.startedAt, now), now))}
	}

	return guestLoad{
		cpu:      usual.cpu * newWave(g.vmid, "cpu", 0.45).at(now),
		memory:   usual.memory * newWave(g.vmid, "memory", 0.08).at(now),
		received: flowOf("received", usual.received),
		sent:     flowOf("sent", usual.sent),
		read:     flowOf("read", usual.read),
		written:  flowOf("written", usual.written),
	}
}

// clientIO returns what all guests read from Ceph and write to it. With an inactive placement group, each guest soon waits for it.
func (d *Demo) clientIO() ceph.ClientIO {
	k := d.week
	if k.ceph.fewestCopies(k.ceph.osdsThat(isUp)) < poolMinSize {
		return ceph.ClientIO{}
	}

	var read, written measured.Number
	for _, g := range where(k.guests, (*guest).works) {
		load := d.loadOf(g)
		read += measured.Number(load.read.rate)
		written += measured.Number(load.written.rate)
	}
	if k.has(poolFull, osdFull) {
		written = 0
	}
	return ceph.ClientIO{ReadBytes: read, WriteBytes: written, ReadOps: read / readSize, WriteOps: written / writeSize}
}

// poolRequests returns the reads and writes of the pool since a time before the demo. They are those of a cluster without faults.
func (d *Demo) poolRequests() (reads, writes measured.Number) {
	for _, g := range d.week.guests {
		usual := workloadOf(g)
		reads += measured.Number(1e6 * usual.read * newWave(g.vmid, "read", flowSwing).area(longAgo, d.week.now) / readSize)
		writes += measured.Number(1e6 * usual.written * newWave(g.vmid, "written", flowSwing).area(longAgo, d.week.now) / writeSize)
	}
	return reads, writes
}

// latencyOf returns the write time of a healthy OSD, in whole milliseconds as Ceph has it.
func (d *Demo) latencyOf(o *daemon) measured.Number {
	return measured.Number(math.Round(float64(3+o.number%3) * newWave(o.number, "latency", 0.7).at(d.week.now)))
}
