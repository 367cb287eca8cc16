package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"syscall"

	"github.com/quorate/quorate/collector"
)

// AskRelay returns the answer of the relay to a request without a body.
func AskRelay[T any](ctx context.Context, p Pager, method, path string) (answer T, err error) {
	relay, err := p.program("the relay", p.Relay, p.limits())
	if err != nil {
		return answer, err
	}
	return receive[T](ctx, relay, request{method: method, path: path})
}

// SentMessages returns the last messages that the relay has sent. There are none if no relay runs, or one of an earlier version.
func (p Pager) SentMessages(ctx context.Context) ([]collector.PagerMessage, error) {
	all, err := AskRelay[[]collector.PagerMessage](ctx, p, http.MethodGet, collector.PagerMessagesPath)
	status, answered := errors.AsType[*statusError](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED), answered && status.code == http.StatusNotFound:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("relay of the pager: %w", err)
	}
	return all, nil
}
