package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// A refusedError is a permanent failure: the service would refuse the same message again.
type refusedError struct{ reason string }

func (e *refusedError) Error() string { return "message refused: " + e.reason }

func IsRefusal(err error) bool {
	_, refused := errors.AsType[*refusedError](err)
	return refused
}

// answerError returns the error for an answer that does not confirm the request. The error is a *refusedError if the service itself gives
// a reason, and its status is not that of a temporary failure. The status alone proves nothing: a reverse proxy answers 404 while the
// service behind it starts.
func (q request) answerError(resp *http.Response, answer []byte) error {
	reason := reasonInAnswer(answer)
	switch {
	case reason == "":
		return fmt.Errorf("the service did not confirm the message (it answered %s, %s): check the address, and whether a proxy or a login page answers instead",
			resp.Status, cmp.Or(resp.Header.Get("Content-Type"), "without content"))
	case resp.StatusCode >= 500, resp.StatusCode == http.StatusTooManyRequests, resp.StatusCode == http.StatusRequestTimeout:
		return fmt.Errorf("the service answered %s: %s", resp.Status, reason)
	case q.isOwnError == nil || !q.isOwnError(resp.StatusCode, answer):
		return fmt.Errorf("the service or a proxy answered %s: %s", resp.Status, reason)
	}
	return &refusedError{reason}
}

// reasonInAnswer returns the error text in the answer of a service: a field of its JSON, or the whole answer if that is a short
// text without HTML. The result is "" for any other answer, such as a login page.
func reasonInAnswer(answer []byte) string {
	reason := ""
	var fields map[string]any
	if json.Unmarshal(answer, &fields) == nil {
		if inner, _ := fields["error"].(map[string]any); inner["message"] != nil { // Microsoft nests it: {"error": {"message": …}}
			fields = inner
		}
		for _, name := range []string{"errorDescription", "description", "error", "message", "errors"} {
			if v := fields[name]; v != nil && reason == "" {
				reason = fmt.Sprint(v)
			}
		}
	} else if text := strings.TrimSpace(string(answer)); len(text) < 100 && !strings.Contains(text, "<") {
		reason = text
	}
	return reason
}

// hasFields returns a check for a JSON object that has all the named fields.
func hasFields(names ...string) func(status int, answer []byte) bool {
	return func(_ int, answer []byte) bool {
		var fields map[string]json.RawMessage
		if json.Unmarshal(answer, &fields) != nil {
			return false
		}

		for _, name := range names {
			if fields[name] == nil {
				return false
			}
		}
		return true
	}
}

// slackErrorCode matches the whole answer with which a webhook of Slack refuses a message, such as channel_is_archived.
var slackErrorCode = regexp.MustCompile(`^[a-z]+(_[a-z]+)+$`)

func isSlackWebhookError(_ int, answer []byte) bool { return slackErrorCode.Match(answer) }

// isWorkflowError returns whether an answer has the form of Microsoft's errors: {"error": {"code": …}}.
func isWorkflowError(_ int, answer []byte) bool {
	var a struct{ Error struct{ Code string } }
	return json.Unmarshal(answer, &a) == nil && a.Error.Code != ""
}

// isWrongLogin recognizes the only certain refusal of the user's own webhook, whose errors have no known form.
func isWrongLogin(status int, _ []byte) bool { return status == http.StatusUnauthorized }

// Refusal returns the error of a message that another attempt would not deliver either.
func Refusal(reason string) error { return &refusedError{reason} }
