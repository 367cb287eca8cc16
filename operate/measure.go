package operate

import "github.com/quorate/quorate/internal/operation"

// A Budget has the longest allowed durations, by the name of the measurement: downtime, duration, recovery, …
type Budget = operation.Budget

// ParseBudget parses a text such as "downtime=500ms,duration=10m". known are the allowed names.
func ParseBudget(text string, known ...string) (Budget, error) {
	return operation.ParseBudget(text, known...)
}

// Seconds are a measured time. In JSON they are a number.
type Seconds = operation.Seconds

// A Prober checks whether a guest answers.
type Prober = operation.Prober

// A TCPProbe opens a TCP connection from the machine that the program runs on.
type TCPProbe = operation.TCPProbe

// NewTCPProbe returns a probe for HOST or HOST:PORT. The default port is 22.
func NewTCPProbe(address string) TCPProbe { return operation.NewTCPProbe(address) }

// A ProbeResult is what a Prober measured during an operation.
type ProbeResult = operation.ProbeResult
