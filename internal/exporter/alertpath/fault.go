package alertpath

import (
	"time"
)

// Path is where an exporter serves its Answer as JSON.
const Path = "/-/alert-path"

// An Answer is the state of a Watch.
type Answer struct {
	IsWatched bool   `json:"watched"`
	Fault     *Fault `json:"fault,omitempty"`
}

// A Code names the link that is broken.
type Code string

// The codes, in the order of the links.
const (
	PrometheusDown   Code = "PrometheusDown"
	NotScraped       Code = "NotScraped"
	NotStored        Code = "NotStored"
	NoRules          Code = "NoRules"
	NoAlertmanager   Code = "NoAlertmanager"
	AlertmanagerDown Code = "AlertmanagerDown"
	LoginRejected    Code = "LoginRejected"
	NoRoute          Code = "NoRoute"
	SendsFail        Code = "SendsFail"
)

// A Fault is the first broken link.
type Fault struct {
	Code  Code      `json:"code"`
	Since time.Time `json:"since"`
	// IsLasting is false while a restart can still explain the fault. Only a lasting fault is sent.
	IsLasting bool `json:"lasting"`

	Summary     string `json:"summary"`
	Description string `json:"description"`
	FirstStep   string `json:"firstStep"`
}

// describe returns a finding with its texts.
func (s Settings) describe(found finding, since time.Time) Fault {
	prometheus := s.Stack.program("Prometheus", s.Stack.PrometheusUnit)
	alertmanager := s.Stack.program("Alertmanager", s.Stack.AlertmanagerUnit)
	effect := "The cluster may work, but you get no alert about it."

	f := Fault{Code: found.code, Since: since}
	switch found.code {
	case PrometheusDown:
		f.Summary = "Prometheus does not answer"
		f.Description = prometheus + " does not scrape the exporter, and does not answer: " + found.cause + "."
		f.FirstStep = s.Stack.restartStep("Prometheus", s.Stack.PrometheusUnit)
		if found.isUnready {
			f.FirstStep = s.Stack.unreadyStep()
		}
	case NotScraped:
		f.Summary = "Prometheus does not scrape the exporter"
		f.Description = prometheus + " has lost its job for the exporter, cannot reach it, or has a scrape_interval of minutes."
		f.FirstStep = s.restoreStep("prometheus.yml", "Check that Prometheus runs, and see its page Targets.")
	case NotStored:
		f.Summary = "Prometheus stores no data"
		f.Description = prometheus + " scrapes the exporter, but stores none of its values. The usual cause is a full disk."
		f.FirstStep = "On " + s.Stack.machineOf(s.Stack.PrometheusUnit, "Prometheus") + ", run `df -h`, and free some space. " +
			"If the disk is not full, see the page Targets of Prometheus."
	case NoRules:
		f.Summary = "Prometheus has no alert rules of Quorate"
		f.Description = prometheus + " has loaded a configuration without the rules."
		f.FirstStep = s.restoreStep("prometheus.yml", "Add core.yaml to rule_files in prometheus.yml, and reload Prometheus.")
	case NoAlertmanager:
		f.Summary = "Prometheus has lost its Alertmanager"
		f.Description = prometheus + " has loaded a configuration that does not send the alerts to " + alertmanager + "."
		f.FirstStep = s.restoreStep("prometheus.yml", "Restore the section alerting in prometheus.yml, and reload Prometheus.")
	case AlertmanagerDown:
		f.Summary = "Alertmanager does not answer"
		f.Description = alertmanager + " does not answer: " + found.cause + "."
		f.FirstStep = s.Stack.restartStep("Alertmanager", s.Stack.AlertmanagerUnit)
	case LoginRejected:
		f.Summary = "Alertmanager rejects the password"
		f.Description = alertmanager + " rejects the password that Quorate has set."
		f.FirstStep = s.Stack.where() + ", run `" + s.Command + "`."
		effect = "Unless Prometheus has the new one, you get no alert about the cluster."
	case NoRoute:
		f.Summary = "Alertmanager has no route for the alerts of Quorate"
		f.Description = alertmanager + " has loaded a configuration that does not send critical alerts to your address."
		f.FirstStep = s.restoreStep("alertmanager.yml", "Restore the route and the receiver in alertmanager.yml, and reload Alertmanager.")
	case SendsFail:
		f.Summary = "Prometheus fails to send its alerts to Alertmanager"
		f.Description = prometheus + " has alerts, and each attempt to send them fails. The usual cause is a wrong password."
		f.FirstStep = "Open the status page for the state of the cluster. Then correct what the log of Prometheus names, and restart it."
		effect = "The cluster can have a fault that you get no alert about."
	}
	f.Description += " " + effect
	return f
}

// program returns the name of a program, with its machine if that is known.
func (s Stack) program(name, unit string) string {
	if unit == "" {
		return name
	}
	return name + " on " + s.Machine
}

func (s Stack) machineOf(unit, name string) string {
	if unit == "" {
		return "the machine of " + name
	}
	return s.Machine
}

func (s Stack) restartStep(name, unit string) string {
	if unit == "" {
		return "Restart " + name + ". If that fails, read its log."
	}
	restart := "systemctl restart "
	if s.InCompose {
		restart = "docker compose restart "
	}
	return s.where() + ", run `" + restart + unit + "`. If that fails, `" + s.logCommand(unit) + "` shows why."
}

// where returns the start of a sentence that has a command.
func (s Stack) where() string {
	if s.InCompose {
		return "On " + s.Machine + ", in the folder of compose.yaml"
	}
	return "On " + s.Machine
}

func (s Stack) logCommand(unit string) string {
	if s.InCompose {
		return "docker compose logs " + unit
	}
	return "journalctl -e -u " + unit
}

// unreadyStep is the step for a Prometheus that may read its stored data. A restart would begin that again.
func (s Stack) unreadyStep() string {
	const why = "Prometheus answers like this while it reads its data after a start. "
	if s.PrometheusUnit == "" {
		return why + "Its log shows the progress, or an error."
	}
	return why + s.where() + ", `" + s.logCommand(s.PrometheusUnit) + "` shows the progress, or an error."
}

// restoreStep returns the step for a file that has lost its entries. byHand is that for a file that `quorate connect` does not edit.
func (s Settings) restoreStep(file, byHand string) string {
	if s.Stack.PrometheusUnit == "" {
		return byHand
	}
	step := s.Stack.where() + ", run `" + s.Command + "`."
	if s.Stack.InCompose {
		return step
	}
	return step + " If a tool such as Ansible writes " + file + ", give it the entries of Quorate."
}
