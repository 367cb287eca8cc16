package stack

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/bundle/ammerge"
)

// sender returns what is known about the alerts of the user's Prometheus.
func (s *Stack) sender() (sender ammerge.Sender) {
	for _, c := range s.want.Clusters {
		sender.Clusters = append(sender.Clusters, c.Name)
	}
	if s.prometheus.owner == elsewhere {
		return sender
	}

	loaded, _ := s.readLoaded() // the step for Prometheus reports the error
	sender.External = loaded.External
	for _, r := range loaded.OwnRules {
		sender.Theirs = append(sender.Theirs, *r.Definition)
	}
	return sender
}

// refuseLosses returns the error for inhibition rules of the user that would lose messages.
func refuseLosses(config string, losses []ammerge.Loss) error {
	var lines []string
	for _, loss := range losses {
		lines = append(lines, loss.String())
	}
	return fmt.Errorf("%s: %s\nThat keeps its effect on your own alerts. Then run this command again", config, strings.Join(lines, "\n"))
}
