package remote

import (
	"log/slog"
	"os"

	"github.com/quorate/quorate/internal/source"
)

// A urlLog logs the changes of the URLs. All that begin to fail in one round of checks share a line, because most have the same cause.
type urlLog struct {
	log     *slog.Logger
	failing map[int]loggedFailure // by the index of the endpoint
	shared  map[string]bool       // the addresses at which different nodes have answered
}

// A loggedFailure has the parts of a failure whose change needs a new line. The cause can contain times and local ports.
type loggedFailure struct{ reason, steps string }

func newURLLog(log *slog.Logger) *urlLog {
	return &urlLog{log: log, failing: map[int]loggedFailure{}, shared: map[string]bool{}}
}

// report takes the results of one round of checks.
func (l *urlLog) report(views []View) {
	var changed failures
	for _, v := range views {
		before, hasFailed := l.failing[v.index]
		f := v.Failure()
		if f == nil {
			if hasFailed {
				l.log.Info("this URL works again", "url", v.Client.Address())
			}
			delete(l.failing, v.index)
			continue
		}

		now := loggedFailure{reason: source.Reason(f), steps: f.advice.stepsText()}
		if now != before {
			changed = append(changed, f)
		}
		l.failing[v.index] = now
	}

	if len(changed) > 0 {
		l.log.Warn("cannot use these URLs", "reason", source.Reason(changed), "err", changed.withAdvice()+serviceAdvice())
	}
}

// serviceAdvice returns the last step of each repair under the unit quorate@, whose files systemd copies only at its start.
func serviceAdvice() string {
	if os.Getenv("CREDENTIALS_DIRECTORY") == "" {
		return ""
	}
	return "; after a change of the token, the CA or the flags (one in each line), restart this service"
}

// reportShared warns once of each address at which different nodes have answered.
func (l *urlLog) reportShared(addresses []string) {
	for _, address := range addresses {
		if !l.shared[address] {
			l.log.Warn("different nodes answer at this URL, as behind a load balancer, so one node without quorum can fire ClusterQuorumLost; "+
				"give each node's own URL instead", "url", address)
		}
		l.shared[address] = true
	}
}
