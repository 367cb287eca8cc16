package build

import (
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Watchdog returns the step that sets the watchdog module. HA uses the watchdog to reset a node that has lost quorum. The module is used
// after the next boot. The step does not restart watchdog-mux, because that would reset a node with active HA guests.
func Watchdog(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "watchdog",
		Title:  "watchdog module for fencing",
		Spread: -1,
		Unused: e.Want().HA.Watchdog == "",
		Plan:   e.PlanEach(e.Names(), planWatchdog),
	}
}

func planWatchdog(o *op.Op, node string) ([]engine.Change, error) {
	text, err := o.ReadFile(node, nodes.WatchdogFile)
	if err != nil {
		return nil, err
	}
	is := nodes.Watchdog(text)
	want := o.Want().HA.Watchdog
	if is == want {
		return nil, nil
	}

	return []engine.Change{{
		Node: node, Text: "change the watchdog module " + fromTo(is, want), Path: "watchdog", From: is, To: want,
		Action: engine.Update, Risk: engine.Low, Note: "takes effect at the next boot",
		Do: o.Do(func(o *op.Op) error {
			if err := o.Keep(node+"-pve-ha-manager", text); err != nil {
				return err
			}
			return o.Run(node, nodes.WriteFile(nodes.WatchdogFile, "0644", []byte(withWatchdog(text, want))))
		}),
	}}, nil
}

// withWatchdog returns the text of /etc/default/pve-ha-manager with WATCHDOG_MODULE set to module. Other lines stay, except empty ones.
func withWatchdog(text, module string) string {
	const key = "WATCHDOG_MODULE="
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, "\n"); line != "" && !strings.HasPrefix(strings.TrimSpace(line), key) {
			out.WriteString(line + "\n")
		}
	}
	return out.String() + key + module + "\n"
}
