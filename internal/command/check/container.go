package check

import (
	"context"
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/exporter"
)

// ContainerFlags returns the flags of the exporter that is the main process of this container, or nil.
func ContainerFlags() []string { return flagsOfProcess("1") }

// flagsOfProcess returns the flags of a process that runs `quorate serve`, or nil.
func flagsOfProcess(pid string) []string {
	line, _ := os.ReadFile("/proc/" + pid + "/cmdline") // a process that has ended has no flags
	return serveFlags(strings.Split(strings.Trim(string(line), "\x00"), "\x00"))
}

func serveFlags(words []string) []string {
	if len(words) > 2 && path.Base(words[0]) == "docker-init" { // of `docker run --init`; "--" follows it
		words = words[2:]
	}
	if len(words) < 2 || words[1] != "serve" {
		return nil
	}
	return slices.DeleteFunc(words[2:], func(w string) bool { return strings.HasPrefix(w, exporter.HalfFlag+"=") })
}

// Answers returns an error unless the exporter with the flags of p answers. The state of its cluster does not count, because a tool that
// restarts unhealthy containers would then restart the monitoring in each outage.
func Answers(ctx context.Context, p exporter.Program) error {
	address, _, err := ownAddress(p.ListenAddresses()[0])
	if err != nil {
		return err
	}
	if _, _, err := exportersOf(p).fetch(ctx, address, "/-/ready"); !errors.Is(err, errLogin) {
		return err
	}
	return nil
}
