package op

import (
	"runtime"
	"testing"
)

func TestRunningProgram(t *testing.T) {
	source := RunningProgram()
	p, err := source()
	if err != nil {
		t.Fatal(err)
	}
	if p.OS != runtime.GOOS || p.Arch != runtime.GOARCH || len(p.Data) == 0 {
		t.Errorf("%s %s, %d bytes; want %s %s", p.OS, p.Arch, len(p.Data), runtime.GOOS, runtime.GOARCH)
	}
	again, err := source()
	if err != nil || &again.Data[0] != &p.Data[0] {
		t.Errorf("it was read a second time (%v)", err)
	}
}
