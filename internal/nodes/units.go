package nodes

import (
	"context"
	"fmt"
	"strings"
)

// WatchdogUnit is the service through which the HA agent of a node uses the watchdog.
const WatchdogUnit = "watchdog-mux"

// A Unit is the state of a service of systemd.
type Unit struct {
	Active  bool
	Enabled bool // it starts at boot
}

// ReadUnits returns the states of services by their names. A service that does not exist is neither active nor enabled.
func ReadUnits(ctx context.Context, shell Shell, names ...string) (map[string]Unit, error) {
	c := Query(append([]string{"systemctl", "show", "--property=ActiveState,UnitFileState"}, names...)...)
	out, err := shell.Run(ctx, c)
	if err != nil {
		return nil, err
	}
	blocks := strings.Split(strings.TrimSpace(out.Stdout), "\n\n")
	if len(blocks) != len(names) || strings.Count(out.Stdout, "ActiveState=") != len(names) {
		return nil, fmt.Errorf("`%s`: the output is not complete", c)
	}
	units := map[string]Unit{}
	for i, block := range blocks {
		units[names[i]] = Unit{
			Active:  strings.Contains(block+"\n", "ActiveState=active\n"),
			Enabled: strings.Contains(block+"\n", "UnitFileState=enabled\n"),
		}
	}
	return units, nil
}

// PathsExist reports for each path whether it exists on the node.
func PathsExist(ctx context.Context, shell Shell, paths ...string) ([]bool, error) {
	if len(paths) == 0 {
		return nil, nil
	}

	const script = `for p in "$@"; do if test -e "$p"; then echo yes; else echo no; fi; done`
	out, err := shell.Run(ctx, Query(append([]string{"bash", "-c", script, "exist"}, paths...)...))
	if err != nil {
		return nil, err
	}

	var exist []bool
	for _, word := range strings.Fields(out.Stdout) {
		is, err := parseYesNo(word)
		if err != nil {
			return nil, err
		}
		exist = append(exist, is)
	}
	if len(exist) != len(paths) {
		return nil, fmt.Errorf("%d answers for %d paths", len(exist), len(paths))
	}
	return exist, nil
}
