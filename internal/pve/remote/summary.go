package remote

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// failures are those of several URLs, as one error of one line.
type failures []*Failure

// Error is short, because each collector logs it.
func (all failures) Error() string {
	return all.describeFirst(failures.causes) + " (`quorate check` shows the repair)"
}

// WithRepair is the text for the status page. It has no fingerprints, which are long and only the last resort.
func (all failures) WithRepair() string { return all.describeFirst(failures.causesAndRepairs) }

// CountFaults returns the number of URLs with each fault.
func (all failures) CountFaults() map[pve.AccessFault]int {
	counts := map[pve.AccessFault]int{}
	for _, f := range all {
		counts[f.fault()]++
	}
	return counts
}

// describeFirst describes the first failures, and counts all if there are more.
func (all failures) describeFirst(describe func(failures) string) string {
	const maxShown = 3
	if len(all) <= maxShown {
		return describe(all)
	}
	return describe(all[:maxShown]) + "; " + human.Count(len(all), "URL") + " fail in all"
}

func (all failures) Unwrap() []error {
	var errs []error
	for _, f := range all {
		errs = append(errs, f)
	}
	return errs
}

// causes names each cause once, after the addresses that have it.
func (all failures) causes() string {
	var parts []string
	for _, group := range all.groupBy(func(f *Failure) string { return f.Cause }) {
		var addresses []string
		for _, f := range group {
			addresses = append(addresses, f.Address)
		}
		parts = append(parts, strings.Join(addresses, ", ")+": "+group[0].Cause)
	}
	return strings.Join(parts, "; ")
}

// causesAndRepairs names each cause and each repair once, without the fingerprints.
func (all failures) causesAndRepairs() string {
	var parts []string
	for _, group := range all.groupBy(func(f *Failure) string { return f.advice.stepsText() }) {
		merged := advice{steps: group[0].advice.steps}
		for _, f := range group {
			merged.urls = appendNew(merged.urls, f.advice.urls)
		}
		parts = append(parts, group.causes()+"; "+merged.String())
	}
	return strings.Join(parts, "; ")
}

// withAdvice is causesAndRepairs, followed by the fingerprints of all URLs.
func (all failures) withAdvice() string {
	var fingerprints []string
	for _, f := range all {
		fingerprints = appendNew(fingerprints, f.advice.fingerprints)
	}

	if len(fingerprints) == 0 {
		return all.causesAndRepairs()
	}
	return all.causesAndRepairs() + "; " + advice{fingerprints: fingerprints}.String()
}

// groupBy returns the failures with the same key together, in the order of their first ones.
func (all failures) groupBy(key func(*Failure) string) (groups []failures) {
	for _, f := range all {
		i := slices.IndexFunc(groups, func(group failures) bool { return key(group[0]) == key(f) })
		if i < 0 {
			groups = append(groups, failures{f})
			continue
		}
		groups[i] = append(groups[i], f)
	}
	return groups
}

func appendNew(list, more []string) []string {
	for _, s := range more {
		if !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// An advisedError is a Failure whose text has the advice.
type advisedError struct{ failure *Failure }

func (e advisedError) Error() string { return failures{e.failure}.withAdvice() }

func (e advisedError) Unwrap() error { return e.failure }

// showAdvice adds the advice to the text of a Failure. It returns any other error, and nil, unchanged.
func showAdvice(err error) error {
	if f, ok := errors.AsType[*Failure](err); ok {
		return advisedError{f}
	}
	return err
}
