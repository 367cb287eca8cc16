package acceptance

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
)

// slackMock is the webhook of Slack. It keeps each message as a text with its channel.
type slackMock struct {
	mu       sync.Mutex
	received []string
}

func (s *slackMock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var m struct {
		Channel     string
		Attachments []struct{ Title, Text, Fallback, Color string }
	}
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = append(s.received, fmt.Sprintf("%+v", m))
	_, _ = io.WriteString(w, "ok")
}

func (s *slackMock) messages() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.received)
}
