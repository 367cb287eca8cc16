package relay

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

// A handlerTransport answers each request with a handler, and connects to nothing.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, req)
	return w.Result(), nil
}

// sendWithAnswer sends a message to a service that has one answer to all requests.
func sendWithAnswer(t *testing.T, address string, status int, answer string) error {
	service := handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprint(w, answer)
	})
	return (&notify.Sender{Client: &http.Client{Transport: service}}).Send(t.Context(), notify.Address{URL: address}, notify.Notification{Title: "a"})
}

func TestOnlyTheServicesOwnErrorIsARefusal(t *testing.T) {
	ofProxies := []string{"404 page not found\n", "Forbidden", "<html>404</html>", `{"message":"no route"}`, `{"status":404,"error":"Not Found"}`}
	for _, c := range []struct{ address, ownError string }{
		{"ntfy://ntfy.example/home", `{"code":40101,"http":401,"error":"unauthorized"}`},
		{"gotify://gotify.example/AzyoeNS.D4iJLVa", `{"error":"Unauthorized","errorCode":401,"errorDescription":"wrong token"}`},
		{"telegram://" + telegramToken + "@telegram?chats=1", `{"ok":false,"error_code":401,"description":"Unauthorized"}`},
		{"slack://hook:T00000000-B00000000-secretsecretsecretsecret@webhook", "invalid_token"},
		{"slack://xoxb:123456789012-1234567890123-secretsecretsecretsecret@C001", `{"ok":false,"error":"invalid_auth"}`},
		{"discord://secretsecret@1234567", `{"message":"Invalid Webhook Token","code":50027}`},
		{"pushover://shoutrrr:secretsecret@user", `{"status":0,"errors":["user is invalid"]}`},
		{"matrix://:token@matrix.example/?rooms=!a:b", `{"errcode":"M_UNKNOWN_TOKEN","error":"wrong token"}`},
		{"https://flow.example" + workflowPath, `{"error":{"code":"AuthorizationFailed","message":"wrong signature"}}`},
		{"generic://hook.example/", "wrong token"},
	} {
		if err := sendWithAnswer(t, c.address, http.StatusUnauthorized, c.ownError); !notify.IsRefusal(err) {
			t.Errorf("%s, its own error: %v", c.address, err)
		}
		for _, answer := range ofProxies {
			if err := sendWithAnswer(t, c.address, http.StatusNotFound, answer); err == nil || notify.IsRefusal(err) {
				t.Errorf("%s, %q: %v", c.address, answer, err)
			}
		}
	}
}

func TestALossOfQuorumIsRetriedWithinAMinute(t *testing.T) {
	for status, within := range map[int]time.Duration{http.StatusNotFound: 5 * time.Second, http.StatusUnauthorized: time.Minute} {
		l := newResetLab(t)
		l.fails["phone"] = sendWithAnswer(t, "generic://phone/", status, http.StatusText(status))
		l.fire(pager.QuorumAlert, "active")
		l.pass(20 * time.Second)
		l.want("while one service fails", "chat: "+quorumStart)

		clear(l.fails)
		l.pass(within)
		l.want(fmt.Sprint("after status ", status), "phone: "+quorumStart)
	}
}

func TestALateMessageIsRetriedWithinAMinuteOfARefusal(t *testing.T) {
	l := newLabWithUnsentLoss(t)
	l.fails["phone"] = notify.Refusal("wrong token")
	l.pass(time.Minute)
	l.want("while one service refuses", "chat: "+quorumLate)

	clear(l.fails)
	l.pass(time.Minute)
	l.want("afterwards", "phone: "+quorumLate)
}

func TestARefusalDelaysOnlyWarnings(t *testing.T) {
	l := newResetLab(t)
	l.fails["phone"] = notify.Refusal("wrong token")
	warning := l.fire("DiskFailing", "active")
	warning.Labels["severity"] = "warning"
	l.webhook(warning, "firing")
	clear(l.fails)

	l.webhook(warning, "firing")
	l.want("the warning", "chat: home: DiskFailing")
	l.webhook(l.fire("CephOSDFull", "active"), "firing")
	l.want("a critical alert", toBoth("CRITICAL home: CephOSDFull")...)
}

func TestMatrixWithoutARoomIsARefusal(t *testing.T) {
	if err := sendWithAnswer(t, "matrix://:token@matrix.example/", http.StatusOK, `{"joined_rooms":[]}`); !notify.IsRefusal(err) {
		t.Errorf("nothing was sent, but the result is %v", err)
	}
}
