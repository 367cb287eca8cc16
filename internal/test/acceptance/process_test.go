package acceptance

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// footprint is what the exporter holds of the machine.
type footprint struct {
	threads, fds, goroutines int     // goroutines of the main process
	memoryMiB                float64 // with its part of what processes share
	privateMiB               float64 // the part that is not pages of programs and libraries, which other processes share
}

func (f footprint) String() string {
	return fmt.Sprintf("%d threads, %d goroutines, %d fds, %.1f MiB", f.threads, f.goroutines, f.fds, f.memoryMiB)
}

// footprint reads the exporter's; it must run.
func (x *exporter) footprint(t *testing.T) footprint {
	t.Helper()
	a, err := x.scrape(t.Context(), "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	f := footprint{goroutines: int(a.series["go_goroutines{}"]), memoryMiB: x.memoryMiB(t)}
	for _, pid := range x.pids(t) {
		proc := filepath.Join("/proc", strconv.Itoa(pid))
		fds, err := os.ReadDir(filepath.Join(proc, "fd"))
		if err != nil {
			t.Fatal(err)
		}
		f.threads += statusField(t, proc, "Threads")
		f.fds += len(fds)
		f.privateMiB += float64(statusField(t, proc, "VmRSS")-statusField(t, proc, "RssFile")) / 1024
	}
	return f
}

// pids are the exporter's processes: the main one, and that with root's rights.
func (x *exporter) pids(t testing.TB) []int {
	t.Helper()
	main := x.pid()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", main, main))
	if err != nil {
		t.Fatal(err)
	}
	all := []int{main}
	for _, child := range strings.Fields(string(text)) {
		pid, err := strconv.Atoi(child)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, pid)
	}
	return all
}

func statusField(t *testing.T, proc, name string) int {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(proc, "status"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if rest, is := strings.CutPrefix(line, name+":"); is {
			n, err := strconv.Atoi(strings.Fields(rest)[0])
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	t.Fatalf("%s/status has no %s", proc, name)
	return 0
}

// processTime is the CPU time of all threads of a process. /proc/PID/stat has it only in steps of 10 ms.
func processTime(pid int) (time.Duration, error) {
	clock := int32(^pid<<3 | 2) // as clock_getcpuclockid(3) returns it
	var used unix.Timespec
	err := unix.ClockGettime(clock, &used)
	return time.Duration(used.Nano()), err
}

// meterCPU returns a function that returns the CPU time that the processes have used since this call.
func meterCPU(t *testing.T, pids []int) func() time.Duration {
	total := func() (sum time.Duration) {
		for _, pid := range pids {
			used, err := processTime(pid)
			if err != nil {
				t.Fatalf("the CPU time of process %d: %v", pid, err)
			}
			sum += used
		}
		return sum
	}
	before := total()
	return func() time.Duration { return total() - before }
}
