package engine

import (
	"context"

	"github.com/quorate/quorate/internal/operation"
)

// A Step is one part of a cluster, for example its monitors or its pools.
type Step struct {
	Name  string
	Title string
	Needs []string // steps that must be complete before this one

	Unused bool // the cluster file has nothing for this step, which then always counts as complete

	// Plan reads the cluster and returns the changes that it needs. After an error the state is unknown, and apply changes
	// nothing. Objects that an earlier step is going to create do not exist yet, which is not an error.
	Plan func(ctx context.Context) ([]Change, error)
	// Wait returns when later steps can rely on this step. It can be nil.
	Wait func(ctx context.Context, report Reporter) error
	// Resume waits for tasks of an interrupted run, so that no task is started twice. It can be nil.
	Resume func(ctx context.Context, report Reporter) error
	// Deprecated: Use Resume.
	Settle func(ctx context.Context, report Reporter) error

	Spread  int  // maximum number of nodes that are changed at the same time; 0 means one, -1 means Options.Parallel
	CarryOn bool // make the other changes if one fails

	// PartialPlan is true if Plan can stop listing a change before that change is complete. For example, Plan reads a new file,
	// but not whether a service has loaded it.
	PartialPlan bool
}

// A Reporter makes events from the progress of a change. Its methods can be called at the same time.
type Reporter = operation.Reporter
