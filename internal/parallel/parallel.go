// Package parallel runs a function for all nodes of a cluster, or for other items, at the same time. A busy node needs seconds
// to answer, and a call to a dead one lasts until its timeout. One after the other, these times would add up.
//
// A failed call does not cancel the others. All calls have ended when a function of this package returns.
package parallel

import (
	"errors"

	"golang.org/x/sync/errgroup"
)

// Each calls do for all items at the same time. The error joins the errors of all calls, in the order of the items.
func Each[T any](items []T, do func(T) error) error {
	_, err := Map(items, func(item T) (struct{}, error) { return struct{}{}, do(item) })
	return err
}

// Map calls read for all items at the same time. It returns one result for each item, in the order of the items, also if calls
// failed. The error joins the errors of all calls in the same order.
func Map[T, R any](items []T, read func(T) (R, error)) ([]R, error) {
	return MapLimit(items, 0, read)
}

// MapLimit is Map with at most limit calls at the same time. A limit below 1 means no limit.
func MapLimit[T, R any](items []T, limit int, read func(T) (R, error)) ([]R, error) {
	results := make([]R, len(items))
	errs := make([]error, len(items))
	var calls errgroup.Group
	if limit > 0 {
		calls.SetLimit(limit)
	}
	for i, item := range items {
		calls.Go(func() error {
			results[i], errs[i] = read(item)
			return nil // the error is in errs, because errgroup keeps only the first one
		})
	}
	_ = calls.Wait()
	return results, errors.Join(errs...)
}
