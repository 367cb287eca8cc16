package provision

import (
	"context"
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/steps"
)

// A job is the replacement of a disk, or the addition or removal of a node. A session with a job runs the steps of the job instead of
// steps.All.
type job struct {
	steps.Job
	command string                         // such as "node add"; the lock of the cluster shows it to other runs
	after   func(context.Context) []string // returns more things for the user to do, after those of Job.Next; can be nil
}

// next returns what the user has to do after a successful run.
func (j *job) next(ctx context.Context) string {
	all := j.Next()
	if j.after != nil {
		all = append(all, j.after(ctx)...)
	}
	return strings.Join(all, "\nThen: ")
}

// outcome returns the exit code after all changes were made.
func (j *job) outcome() (int, error) {
	if faults := j.Faults(); len(faults) > 0 {
		return operation.ExitVerify, errors.New("all changes were made, but " + strings.Join(faults, "; and "))
	}
	return operation.ExitOK, nil
}

// ReplaceOSD replaces the disk of an OSD, and returns the exit code. The cluster must have quorum, and the node of the OSD must answer.
// Other nodes can be offline.
func (s *Session) ReplaceOSD(ctx context.Context, r *steps.OSDReplacement) (int, error) {
	return s.runJob(ctx, &job{Job: r, command: "osd replace"})
}

// runJob shows the plan of a job, asks for confirmation, makes the changes, and returns the exit code.
func (s *Session) runJob(ctx context.Context, j *job) (int, error) {
	s.job = j
	defer func() { s.job = nil }()
	return s.Apply(ctx, nil)
}
