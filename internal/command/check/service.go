package check

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// ServiceFlags returns the flags with which quorate.service or this container runs the exporter, or nil if neither does.
func ServiceFlags(ctx context.Context) []string {
	pid, err := exec.CommandContext(ctx, "systemctl", "show", "--property=MainPID", "--value", "quorate.service").Output()
	if err != nil {
		return ContainerFlags()
	}
	return flagsOfProcess(strings.TrimSpace(string(pid)))
}

// TokenServicesDir has a directory for each instance of the unit quorate@.
const TokenServicesDir = "/etc/quorate"

// A TokenService is an instance of the unit quorate@, which runs an exporter with only a token.
type TokenService struct {
	Unit  string // such as quorate@pve
	State string // as systemd names it: "running", "failed", "auto-restart" and so on
	Dir   string // has the file flags; the paths in that file are relative to it
}

// TokenServices returns the instances of quorate@ that run, have failed, or are enabled but stopped. It leaves out those whose directory
// below root this process cannot read.
func TokenServices(ctx context.Context, root string) (all []TokenService) {
	list, err := exec.CommandContext(ctx, "systemctl", "list-units", "--all", "--plain", "--no-legend", "--full", "quorate@*.service").Output()
	if err != nil {
		return nil
	}

	for line := range strings.Lines(string(list)) {
		columns := strings.Fields(line) // UNIT LOAD ACTIVE SUB DESCRIPTION
		if len(columns) < 4 {
			continue
		}

		unit := strings.TrimSuffix(columns[0], ".service")
		dir := filepath.Join(root, strings.TrimPrefix(unit, "quorate@"))
		if _, err := os.ReadDir(dir); err == nil {
			all = append(all, TokenService{Unit: unit, State: columns[3], Dir: dir})
		}
	}
	return all
}

// Flags returns the flags with which the unit runs the exporter, as far as a check needs them.
func (s TokenService) Flags() []string {
	return []string{"@" + filepath.Join(s.Dir, "flags"), "--pve.etc=", "--corosync.config="}
}

// Report returns the report of the service, given the result of a check with its flags.
func (s TokenService) Report(checked Report, err error) Report {
	state := Item{"service", OK, "runs with the files in " + s.Dir, ""}
	if s.State != "running" {
		state = Item{"service", Failed, "does not run (" + s.State + ")", "systemctl restart " + s.Unit + "; journalctl -e -u " + s.Unit}
	}

	r := Report{Machine: s.Unit, Items: append([]Item{state}, checked.Items...)}
	if err != nil {
		r.Items = append(r.Items, WrongFlags(err))
	}
	return r
}

// WrongFlags returns the item for flags with which the exporter does not start.
func WrongFlags(err error) Item {
	return Item{"flags", Failed, strings.ReplaceAll(err.Error(), "\n", " "), ""}
}
