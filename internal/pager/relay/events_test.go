package relay

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

// sendBoots posts alerts of the form "STATUS BOOT", and returns the title of the message, or "".
func (l *endLab) sendBoots(start time.Time, alerts ...string) string {
	l.t.Helper()
	var m Message
	for _, text := range alerts {
		status, boot, _ := strings.Cut(text, " ")
		m.Alerts = append(m.Alerts, Alert{
			Status:      status,
			Labels:      map[string]string{"alertname": "NodeRebootedUnexpectedly", "subject": "boot", "node": "pve1", "boot": boot},
			Annotations: map[string]string{"summary": "boot " + boot},
			StartsAt:    start,
		})
	}
	body, err := json.Marshal(m)
	if err != nil {
		l.t.Fatal(err)
	}
	l.messages = nil
	w := httptest.NewRecorder()
	if l.relay.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/0", bytes.NewReader(body))); w.Code != http.StatusOK {
		l.t.Fatal(w.Code, w.Body)
	}
	title, _, _ := strings.Cut(strings.Join(l.messages, ""), "|")
	return title
}

func TestEachBootIsSentOnceAndWithoutAnEnd(t *testing.T) {
	l := newEndLab(t)
	first, afterRestart := endNow().Add(-time.Hour), endNow()
	got := []string{
		l.sendBoots(first, "firing 1"),
		l.sendBoots(first, "resolved 1"),
		l.sendBoots(afterRestart, "firing 1"),
		l.sendBoots(afterRestart, "firing 1", "firing 2"),
		l.sendBoots(afterRestart, "resolved 1", "firing 2"),
	}
	if want := []string{"boot 1", "", "", "boot 2", ""}; !slices.Equal(got, want) {
		t.Errorf("titles %q, want %q", got, want)
	}
	var sent strings.Builder
	if l.relay.writeSent(&sent); !strings.Contains(sent.String(), `"boot":{"to":"0","node":"pve1","number":"2"}`) {
		t.Error(sent.String())
	}
}
