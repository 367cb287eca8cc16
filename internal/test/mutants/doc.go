// Package mutants measures how strict the random-fault test is. It plants faults in the rules, the collectors and the views, one
// at a time, and reports which of them the test finds. `make mutants` runs it.
//
// A fault is one exact replacement in one file. The Go command gets the changed file as an overlay, so the checkout is never changed.
// An overlay reaches source files and embedded files, but not files that a test reads while it runs.
package mutants
