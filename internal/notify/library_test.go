package notify

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// A recorder is a transport that keeps the last request, and connects to nothing.
type recorder struct{ request string }

func (r *recorder) RoundTrip(req *http.Request) (*http.Response, error) {
	r.request = req.URL.RawQuery
	if req.Body != nil {
		body, _ := io.ReadAll(req.Body)
		r.request += string(body)
	}
	if plain, err := url.QueryUnescape(r.request); err == nil {
		r.request = plain
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}")), Request: req}, nil
}

// The library sends these requests itself, so the test replaces the default transport and cannot run in parallel.
func TestTheLibrarySendsTheTitle(t *testing.T) {
	saved := http.DefaultTransport
	t.Cleanup(func() { http.DefaultTransport = saved })
	title := "CRITICAL node pve2 is down " + strings.Repeat("x", 50)
	for address, also := range map[string]string{
		"wecom://693axxx6-7aoc-4bc4-97a0-0ec2sifa5aaa":                        "",
		"pagerduty:///eb243592faa24ba2a5511afdf565c889":                       "",
		"googlechat://chat.example.com/v1/spaces/A/messages?key=k&token=t":    "",
		"rocketchat://chat.example.com/tokenA/tokenB":                         "",
		"mattermost://127.0.0.1:1/token":                                      "",
		"ifttt://key/?events=alert":                                           "",
		"zulip://bot%40example.com:key@zulip.example.com?stream=ops":          "topic=" + title[:59] + "…",
		"zulip://bot%40example.com:key@zulip.example.com?stream=ops&topic=me": "topic=me",
	} {
		service := &recorder{}
		http.DefaultTransport = service
		err := (&Sender{Client: &http.Client{Transport: service}}).Send(t.Context(), Address{URL: address}, Notification{Title: title, Body: "Since 03:00"})
		for _, want := range []string{title, "Since 03:00", also} {
			if !strings.Contains(service.request, want) {
				t.Errorf("%s: no %q in the request %q (%v)", address, want, service.request, err)
			}
		}
	}
}
