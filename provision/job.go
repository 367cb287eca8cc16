package provision

import (
	"context"

	"github.com/quorate/quorate/provision/steps"
)

// A job is what a session runs instead of the steps for a cluster file.
type job struct {
	steps.Job
	command string // for the lock
}

// ReplaceOSD replaces the disk of an OSD, and returns the exit code. Only the node of the OSD and a quorum must answer.
func (s *Session) ReplaceOSD(ctx context.Context, r *steps.OSDReplacement) (int, error) {
	return s.runJob(ctx, "osd replace", r)
}

// runJob shows the plan of a job, asks, and makes the changes.
func (s *Session) runJob(ctx context.Context, command string, j steps.Job) (int, error) {
	s.job = &job{Job: j, command: command}
	defer func() { s.job = nil }()
	return s.Apply(ctx, nil)
}
