package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"syscall"

	"github.com/quorate/quorate/collector"
)

// AskRelay sends the relay a request without a body, and decodes the JSON of its answer.
func AskRelay[T any](ctx context.Context, p Pager, method, path string) (T, error) {
	return askRelay[T](ctx, p, request{method: method, path: path})
}

func askRelay[T any](ctx context.Context, p Pager, r request) (answer T, err error) {
	relay, err := p.program("the relay", p.Relay, p.limits())
	if err != nil {
		return answer, err
	}
	return receive[T](ctx, relay, r)
}

// SentMessages returns the last messages that the relay has sent. The list is empty if no relay runs, or if the relay is too old to list
// them.
func (p Pager) SentMessages(ctx context.Context) ([]collector.PagerMessage, error) {
	// During an upgrade, the relay can still be of 0.13.0. It lists single alerts only with this parameter.
	r := request{path: collector.PagerMessagesPath, query: url.Values{"alerts": {"1"}}}
	return relayList[collector.PagerMessage](ctx, p, r)
}

// relayFileFormat is the version of a relayFile. Increase it only if an older exporter would misread the JSON.
const relayFileFormat = 1

// A relayFile is an entry of the list at collector.PagerFilesPath. The version is in each entry, because the exporter of
// 0.9.0 reads only a plain list.
type relayFile struct {
	Format int `json:"format"` // 0.9.0 sends format 1 without this key
	collector.PagerFile
}

// WriteRelayFiles writes the answer that RelayFiles reads.
func WriteRelayFiles(w io.Writer, files []collector.PagerFile) error {
	entries := []relayFile{}
	for _, f := range files {
		entries = append(entries, relayFile{relayFileFormat, f})
	}
	return json.NewEncoder(w).Encode(entries)
}

// RelayFiles returns the state of the relay's files. The list is empty if no relay runs, or if the relay is too old to list them.
func (p Pager) RelayFiles(ctx context.Context) ([]collector.PagerFile, error) {
	entries, err := relayList[relayFile](ctx, p, request{path: collector.PagerFilesPath})
	if err != nil {
		return nil, err
	}

	var files []collector.PagerFile
	for _, e := range entries {
		if e.Format > relayFileFormat {
			return nil, errors.New("the relay is from a newer version of Quorate: finish the upgrade with `quorate setup`")
		}
		files = append(files, e.PagerFile)
	}
	return files, nil
}

// relayList requests a list from the relay. A refused connection and status 404 are not errors, and give an empty list.
func relayList[T any](ctx context.Context, p Pager, r request) ([]T, error) {
	all, err := askRelay[[]T](ctx, p, r)
	status, answered := errors.AsType[*statusError](err)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED), answered && status.code == http.StatusNotFound:
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("relay of the pager: %w", err)
	}
	return all, nil
}
