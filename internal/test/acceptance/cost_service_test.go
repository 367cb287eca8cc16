package acceptance

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// A serviceUsage is what a process and its descendants use.
type serviceUsage struct {
	pssMiB, privateMiB float64
	cpu                time.Duration // since the start, with that of the children that have ended
	written            float64       // bytes for disks, counted in the same way
}

// add adds a process and its descendants.
func (u *serviceUsage) add(pid int) error {
	proc := fmt.Sprint("/proc/", pid)
	numbers, err := readProcNumbers(proc+"/smaps_rollup", proc+"/io")
	if err != nil {
		return err
	}
	own, err := processTime(pid)
	if err != nil {
		return err
	}
	ended, err := timeOfEndedChildren(proc)
	if err != nil {
		return err
	}

	u.pssMiB += numbers["Pss"] / 1024
	u.privateMiB += (numbers["Pss"] - numbers["Pss_File"]) / 1024
	u.cpu += own + ended
	u.written += numbers["write_bytes"]

	lists, err := filepath.Glob(proc + "/task/*/children")
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread can have ended
		for _, word := range strings.Fields(string(text)) {
			if child, err := strconv.Atoi(word); err == nil {
				_ = u.add(child) // the child can have ended
			}
		}
	}
	return err
}

// readProcNumbers reads the lines of the form "name: number".
func readProcNumbers(paths ...string) (map[string]float64, error) {
	numbers := map[string]float64{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}

		for line := range strings.Lines(string(text)) {
			var name string
			var number float64
			if _, err := fmt.Sscan(line, &name, &number); err == nil {
				numbers[strings.TrimSuffix(name, ":")] = number
			}
		}
	}
	return numbers, nil
}

// timeOfEndedChildren returns the sum of cutime and cstime of proc_pid_stat(5).
func timeOfEndedChildren(proc string) (time.Duration, error) {
	const tick = 10 * time.Millisecond
	text, err := os.ReadFile(proc + "/stat")
	if err != nil {
		return 0, err
	}

	afterName := strings.Fields(string(text[strings.LastIndex(string(text), ")")+1:]))
	var user, system int64
	_, err = fmt.Sscan(afterName[13]+" "+afterName[14], &user, &system)
	return time.Duration(user+system) * tick, err
}
