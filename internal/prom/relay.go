package prom

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"syscall"

	"github.com/quorate/quorate/collector"
)

// AskRelay sends the relay a request without a body, and decodes the JSON of its answer.
func AskRelay[T any](ctx context.Context, p Client, method, path string) (answer T, err error) {
	relay, err := p.program("the relay", p.Relay, p.limits())
	if err != nil {
		return answer, err
	}
	relay.password = p.Password
	return receive[T](ctx, relay, request{method: method, path: path})
}

// SentMessages returns the last messages that the relay has sent. The list is empty if no relay runs, or if the relay is too old to list
// them.
func (p Client) SentMessages(ctx context.Context) ([]collector.PagerMessage, error) {
	return relayList[collector.PagerMessage](ctx, p, collector.PagerMessagesPath)
}

// RelayFiles returns the state of the relay's files. The list is empty if no relay runs, or if the relay is too old to list them.
func (p Client) RelayFiles(ctx context.Context) ([]collector.PagerFile, error) {
	return relayList[collector.PagerFile](ctx, p, collector.PagerFilesPath)
}

// relayList requests a list from the relay. A refused connection and status 404 are not errors, and give an empty list.
func relayList[T any](ctx context.Context, p Client, path string) ([]T, error) {
	all, err := AskRelay[[]T](ctx, p, http.MethodGet, path)
	status, answered := errors.AsType[*statusError](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED), answered && status.code == http.StatusNotFound:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("relay of the pager: %w", err)
	}
	return all, nil
}
