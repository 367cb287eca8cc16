package relay

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/notify"
)

// toServer sends requests for any host to one server.
type toServer struct{ server *url.URL }

func (t toServer) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.URL.Scheme, req.URL.Host = t.server.Scheme, t.server.Host
	return http.DefaultTransport.RoundTrip(req)
}

// relayTo is a relay with one address whose service answers as h does. SERVER in the address is the host of h.
func relayTo(t *testing.T, address string, h http.HandlerFunc) *httptest.Server {
	t.Helper()
	service := httptest.NewServer(h)
	t.Cleanup(service.Close)
	u, err := url.Parse(service.URL)
	if err != nil {
		t.Fatal(err)
	}
	to, err := notify.ParseNotify(strings.Replace(address, "SERVER", u.Host, 1))
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(New(Config{Notify: to, Now: time.Now, Log: slog.New(slog.DiscardHandler), Client: &http.Client{Transport: toServer{u}}}))
	t.Cleanup(s.Close)
	return s
}

const telegramToken = "110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw"

func TestOnlyTheServicesOwnAnswerIsASuccess(t *testing.T) {
	type answer struct {
		status int
		text   string
	}
	page := answer{200, "<html>Please log in</html>"}
	for address, c := range map[string]struct {
		right answer
		wrong []answer
	}{
		"telegram://" + telegramToken + "@telegram?chats=1234": {
			answer{200, `{"ok":true,"result":{"message_id":7}}`},
			[]answer{{502, "<html>Bad gateway</html>"}, {200, `{"ok":false,"error_code":400,"description":"Bad Request: chat not found"}`}, {401, `{"ok":false,"description":"Unauthorized"}`}},
		},
		"slack://hook:T00000000-B00000000-secretsecretsecretsecret@webhook": {answer{200, "ok"}, []answer{{403, "invalid_token"}}},
		"discord://secretsecret@1234567":                                    {answer{204, ""}, nil},
		"pushover://shoutrrr:secretsecret@user":                             {answer{200, `{"status":1,"request":"647d2300"}`}, []answer{{200, `{"status":0,"errors":["user is invalid"]}`}}},
		"ntfy://SERVER/secretsecret?scheme=http":                            {answer{200, `{"id":"sPs71M8A2T","event":"message"}`}, []answer{{200, "{}"}}},
		"gotify://SERVER/AzyoeNS.D4iJLVa?disabletls=yes":                    {answer{200, `{"id":25,"message":"x"}`}, []answer{{200, "{}"}}},
	} {
		kind, _, _ := strings.Cut(address, ":")
		t.Run(kind, func(t *testing.T) {
			var give answer
			s := relayTo(t, address, func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(give.status)
				_, _ = io.WriteString(w, give.text)
			})
			give = c.right
			if code, text := post(t, s.URL+"/0", lost); code != http.StatusOK {
				t.Errorf("the service's own answer: %d %s", code, text)
			}
			for _, give = range append(c.wrong, page, answer{200, ""}) {
				code, text := post(t, s.URL+"/0", strings.Replace(lost, "03:12:00", "04:10:00", 1))
				if code != http.StatusUnprocessableEntity {
					t.Errorf("%v counts as a success", give)
				}
				if strings.Contains(text, "secretsecret") || strings.Contains(text, "AAHdqTcv") || strings.Contains(text, "AzyoeNS") {
					t.Errorf("the error has the secret: %s", text)
				}
			}
		})
	}
}

func TestTelegramWithoutAConnection(t *testing.T) {
	s := relayTo(t, "telegram://"+telegramToken+"@telegram?chats=1234", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	if code, text := post(t, s.URL+"/0", lost); code != http.StatusUnprocessableEntity || strings.Contains(text, "AAHdqTcv") {
		t.Errorf("%d %s", code, text)
	}
}

// telegramMessage has the fields of a request to Telegram that matter here.
type telegramMessage struct {
	Chat      string `json:"chat_id"`
	Thread    int    `json:"message_thread_id"`
	Text      string `json:"text"`
	Mode      string `json:"parse_mode"`
	NoPreview bool   `json:"disable_web_page_preview"`
	Silent    bool   `json:"disable_notification"`
}

func TestOptionsOfTelegram(t *testing.T) {
	alert := `{"alerts":[{"status":"firing","labels":{"alertname":"X","severity":"critical"},"annotations":{"summary":"a < b","description":"see <i>this</i>"}}]}`
	for options, want := range map[string]struct {
		m    telegramMessage
		text string
	}{
		"chats=1234":                                   {telegramMessage{Chat: "1234", Mode: "HTML"}, "<b>CRITICAL a &lt; b</b>\nSeen since"},
		"chats=-100123:77&parsemode=HTML":              {telegramMessage{Chat: "-100123", Thread: 77, Mode: "HTML"}, "see &lt;i&gt;this&lt;/i&gt;"},
		"channels=@home&notification=no&preview=no":    {telegramMessage{Chat: "@home", Mode: "HTML", Silent: true, NoPreview: true}, "see &lt;i&gt;this"},
		"chats=1234&parsemode=Markdown&title=Anything": {telegramMessage{Chat: "1234", Mode: "Markdown"}, "a < b\nSeen since"},
		"chats=1234&parsemode=MarkdownV2":              {telegramMessage{Chat: "1234"}, "a < b\nSeen since"}, // refused at first
	} {
		var got []telegramMessage
		s := relayTo(t, "telegram://"+telegramToken+"@telegram?"+options, func(w http.ResponseWriter, req *http.Request) {
			var m telegramMessage
			if err := json.NewDecoder(req.Body).Decode(&m); err != nil || req.URL.Path != "/bot"+telegramToken+"/sendMessage" {
				t.Errorf("%s: %v", req.URL.Path, err)
			}
			if m.Mode == "MarkdownV2" {
				w.WriteHeader(http.StatusBadRequest)
				_, _ = io.WriteString(w, `{"ok":false,"error_code":400,"description":"Bad Request: can't parse entities: Character '(' is reserved"}`)
				return
			}
			got = append(got, m)
			_, _ = io.WriteString(w, `{"ok":true,"result":{}}`)
		})
		if code, text := post(t, s.URL+"/0", alert); code != http.StatusOK || len(got) != 1 || !strings.Contains(got[0].Text, want.text) {
			t.Errorf("%s: %d %s %+v", options, code, text, got)
			continue
		}
		if got[0].Text = ""; got[0] != want.m {
			t.Errorf("%s: %+v", options, got[0])
		}
	}
}

// Critical alerts ring, all other messages do not. An option of the address replaces both.
func TestOnlyCriticalAlertsRing(t *testing.T) {
	alert := func(severity string) string {
		return `{"alerts":[{"status":"firing","labels":{"alertname":"X","severity":"` + severity + `"},"annotations":{"summary":"A"}}]}`
	}
	for _, c := range []struct{ address, critical, warning string }{
		{"telegram://" + telegramToken + "@telegram?chats=1234", `"disable_notification":false`, `"disable_notification":true`},
		{"ntfy://SERVER/home?scheme=http", "Priority: urgent", "Priority: low"},
		{"ntfy://SERVER/home?scheme=http&priority=high", "Priority: high", "Priority: high"},
		{"gotify://SERVER/gtfy0123456789abcdef01234?disabletls=yes", `"priority":8`, `"priority":3`},
		{"gotify://SERVER/gtfy0123456789abcdef01234?disabletls=yes&priority=5", `"priority":5`, `"priority":5`},
		{"pushover://shoutrrr:secretsecret@user", "priority=1&", "priority=-1&"},
		{"matrix://:token@SERVER/?rooms=!a:b&disabletls=yes", `"msgtype":"m.text"`, `"msgtype":"m.notice"`},
	} {
		var got string
		s := relayTo(t, c.address, func(w http.ResponseWriter, req *http.Request) {
			body, _ := io.ReadAll(req.Body)
			got = string(body) + "\nPriority: " + req.Header.Get("Priority")
			_, _ = io.WriteString(w, `{"ok":true,"id":7,"status":1,"room_id":"!a:b","event_id":"$1"}`)
		})
		for severity, want := range map[string]string{"critical": c.critical, "warning": c.warning} {
			if code, text := post(t, s.URL+"/0", alert(severity)); code != http.StatusOK || !strings.Contains(got, want) {
				t.Errorf("%s, %s: no %q in %q (%d %s)", c.address, severity, want, got, code, text)
			}
		}
	}
}

func TestMatrixLogsInOnce(t *testing.T) {
	logins, messages := 0, 0
	s := relayTo(t, "matrix://me:secretsecret@SERVER/?rooms=!a:b&disabletls=yes", func(w http.ResponseWriter, req *http.Request) {
		switch {
		case strings.HasSuffix(req.URL.Path, "/login"):
			logins++
			_, _ = io.WriteString(w, `{"access_token":"syt_1"}`)
		case req.Header.Get("Authorization") != "Bearer syt_1":
			w.WriteHeader(http.StatusUnauthorized)
			_, _ = io.WriteString(w, `{"errcode":"M_MISSING_TOKEN","error":"Missing access token"}`)
		case strings.Contains(req.URL.Path, "/join/"):
			_, _ = io.WriteString(w, `{"room_id":"!a:b"}`)
		default:
			messages++
			_, _ = io.WriteString(w, `{"event_id":"$1"}`)
		}
	})
	for _, start := range []string{"03:12", "03:13", "03:14"} {
		if code, text := post(t, s.URL+"/0", strings.Replace(lost, "03:12", start, 1)); code != http.StatusOK {
			t.Errorf("%d %s", code, text)
		}
	}
	if logins != 1 || messages != 3 {
		t.Errorf("%d logins for %d messages", logins, messages)
	}
}

func TestTelegramGroupBecomesASupergroup(t *testing.T) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var m telegramMessage
		if err := json.NewDecoder(req.Body).Decode(&m); err != nil || m.Chat != "-1001234567890" {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, `{"ok":false,"error_code":400,"description":"Bad Request: group chat was upgraded to a supergroup chat","parameters":{"migrate_to_chat_id":-1001234567890}}`)
			return
		}
		fmt.Fprint(w, `{"ok":true}`)
	}))
	defer service.Close()
	u, err := url.Parse(service.URL)
	if err != nil {
		t.Fatal(err)
	}
	r := &notify.Sender{Client: &http.Client{Transport: toServer{u}}}
	if err := r.Send(t.Context(), notify.Address{URL: "telegram://" + telegramToken + "@telegram?chats=-1234"}, notify.Notification{}); err != nil {
		t.Error(err)
	}
}

const workflowPath = "/powerautomate/automations/direct/workflows/0123456789abcdef/triggers/manual/paths/invoke" +
	"?api-version=1&sp=%2Ftriggers%2Fmanual%2Frun&sv=1.0&sig=secret99-_x"
