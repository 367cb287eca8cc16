// Package lookup finds an element of a slice.
package lookup

import "slices"

// First returns the first element for which is returns true, and whether there is one.
func First[T any](all []T, is func(T) bool) (found T, ok bool) {
	i := slices.IndexFunc(all, is)
	if i < 0 {
		return found, false
	}
	return all[i], true
}
