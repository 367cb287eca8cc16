package promcheck

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/wait"
)

const (
	sendingItem = "alerts of Prometheus"
	// resendTime is how long Prometheus can take to send a firing alert again: its delay of a minute, and one interval of the rule.
	resendTime = time.Minute + maxInterval + 15*time.Second
)

// checkSending finds each Alertmanager to which Prometheus fails to send its alerts, for example with a wrong password. An old failure
// proves nothing, so after one, it waits for the next attempt.
func checkSending(ctx context.Context, p prom.Client, all []*url.URL, show func(string)) (items []check.Item) {
	before, err := readSendCounts(ctx, p)
	if err != nil {
		return []check.Item{untested(sendingItem, "its failures cannot be read: "+err.Error(), "allow access to /metrics of Prometheus")}
	}
	var suspects []string
	for _, address := range all {
		if key := address.String(); before[key].Failed > 0 && !slices.Contains(suspects, key) {
			suspects = append(suspects, key)
		}
	}
	if suspects == nil {
		return nil
	}

	after, err := awaitAttempts(ctx, p, suspects, before, show)
	if err != nil {
		return []check.Item{unknown(sendingItem, "some have failed, and the next attempt cannot be read: "+err.Error(), runAgain)}
	}
	for _, address := range suspects {
		items = append(items, judgeSending(address, before[address], after[address])...)
	}
	return items
}

// judgeSending compares the counters of an Alertmanager before and after the wait. It returns nothing if an attempt has succeeded.
func judgeSending(address string, before, after prom.SendCounts) []check.Item {
	const repair = "correct the address, TLS or login that the log of Prometheus names, and reload it"
	const unlessGone = "unless the cause is gone, " + repair + "; a restart of Prometheus resets its counters"
	earlier := " attempts to send them to " + address + " have failed since Prometheus started, and no firing alert has tested that again"

	switch {
	case after.Failed > before.Failed:
		return []check.Item{failed(sendingItem, "Prometheus fails to send them to "+address, repair)}
	case after.Failed < before.Failed:
		return []check.Item{unknown(sendingItem, "some have failed, and Prometheus has reset its counters during the check", runAgain)}
	case after.Sent > before.Sent:
		return nil
	case after.Failed > after.Sent/2:
		return []check.Item{warning(sendingItem, "most"+earlier, unlessGone)}
	}
	return []check.Item{untested(sendingItem, "some"+earlier, unlessGone)}
}

// awaitAttempts returns the counters once they have changed for each of the addresses, or no attempt can be expected.
func awaitAttempts(ctx context.Context, p prom.Client, addresses []string, before map[string]prom.SendCounts, show func(string)) (
	after map[string]prom.SendCounts, err error,
) {
	poll := wait.Poll{What: "Prometheus", Limit: resendTime, Show: show}
	err = poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		rules, err := p.AlertRules(ctx) // after a start, the series ALERTS comes later than the first attempt
		if err != nil {
			return false, "", err
		}
		after, err = readSendCounts(ctx, p)
		isUnchanged := func(address string) bool { return after[address] == before[address] }
		isFiring := func(r v1.AlertingRule) bool { return r.State == string(v1.AlertStateFiring) }
		isComing := slices.ContainsFunc(rules, isFiring) && slices.ContainsFunc(addresses, isUnchanged)
		return !isComing, "its next attempt to send alerts, because one has failed", err
	})
	if errors.Is(err, wait.ErrTimeout) { // alert_relabel_configs can drop all alerts
		return after, nil
	}
	return after, err
}

func readSendCounts(ctx context.Context, p prom.Client) (map[string]prom.SendCounts, error) {
	state, err := p.AlertingState(ctx)
	return state.Sends, err
}
