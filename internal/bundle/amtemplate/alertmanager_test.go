package amtemplate_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/testkit"
)

// receiver returns the settings of one kind in a receiver: those of the user, and the fields.
func receiver(kind, own string) string {
	for _, f := range Fields()[kind+"_configs"] {
		setting := f.Key + ": " + f.Value
		if f.Parent != "" {
			setting = f.Parent + ": {" + setting + "}"
		}
		own += ", " + setting
	}
	return fmt.Sprintf("    %s_configs: [{send_resolved: true, %s}]\n", kind, own)
}

type alert struct {
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt,omitzero"`
}

// An alertmanager is the real program, with mocks of the services.
type alertmanager struct {
	url string
	mu  sync.Mutex
	// last has the texts of the last messages, by names such as "slack.attachments.title".
	last map[string]string
}

func newAlertmanager(t *testing.T) *alertmanager {
	t.Helper()
	testkit.Slow(t)
	return &alertmanager{url: "http://" + testkit.Address(t), last: map[string]string{}}
}

// startAlertmanager starts an Alertmanager whose receiver calls the optional templates.
func startAlertmanager(t *testing.T) *alertmanager {
	t.Helper()
	a := newAlertmanager(t)
	config := "templates: [templates/quorate.tmpl]\nroute: {receiver: all, group_wait: 0s, group_interval: 100ms}\nreceivers:\n  - name: all\n" +
		receiver("discord", "webhook_url: MOCK/discord") +
		receiver("email", "to: a@example.com, from: b@example.com, require_tls: false, smarthost: "+mailserver.Server{Receive: a.storeMail}.Start(t)) +
		receiver("opsgenie", "api_key: k, api_url: MOCK/opsgenie/") +
		receiver("pagerduty", "routing_key: k, url: MOCK/pagerduty") +
		receiver("slack", "api_url: MOCK/slack, footer: "+call("short.text")) + // the address of Pushover cannot be changed
		receiver("telegram", "bot_token: k, chat_id: 1, api_url: MOCK/telegram") +
		receiver("victorops", "api_key: k, routing_key: k, api_url: MOCK/victorops/") +
		receiver("webex", "room_id: r, http_config: {authorization: {credentials: k}}, api_url: MOCK/webex")
	a.start(t, config)
	return a
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// writeFiles returns a new directory with some files.
func writeFiles(t *testing.T, files map[string][]byte) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// start runs Alertmanager beside the templates of the bundle. MOCK in config stands for the URL of the services.
func (a *alertmanager) start(t *testing.T, config string) {
	t.Helper()
	services := httptest.NewServer(a)
	t.Cleanup(services.Close)

	files := amtemplate.Files()
	files["am.yml"] = []byte(strings.ReplaceAll(config, "MOCK", services.URL))
	dir := writeFiles(t, files)

	address := strings.TrimPrefix(a.url, "http://")
	cmd := exec.CommandContext(t.Context(), "prometheus-alertmanager", "--config.file="+filepath.Join(dir, "am.yml"),
		"--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address=", "--log.level=warn")
	cmd.Env = []string{"TZ=UTC"}
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the context has killed it
}

func (a *alertmanager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body any
	_ = json.NewDecoder(r.Body).Decode(&body) // a test then misses its text
	a.store(strings.Split(r.URL.Path, "/")[1], body)
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprint(w, `{"ok": true, "result": {"message_id": 1, "chat": {"id": 1}}}`)
}

func (a *alertmanager) store(name string, value any) {
	switch v := value.(type) {
	case map[string]any:
		for key, one := range v {
			a.store(name+"."+key, one)
		}
	case []any:
		for _, one := range v {
			a.store(name, one)
		}
	case string:
		a.mu.Lock()
		defer a.mu.Unlock()
		a.last[name] = v
	}
}

func (a *alertmanager) storeMail(received mailserver.Mail) error {
	m, err := received.Message()
	if err != nil {
		return err
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	a.store("mail.subject", subject)
	_, params, _ := mime.ParseMediaType(m.Header.Get("Content-Type"))
	parts := multipart.NewReader(m.Body, params["boundary"])
	for p, err := parts.NextPart(); err == nil; p, err = parts.NextPart() {
		kind, _, _ := mime.ParseMediaType(p.Header.Get("Content-Type"))
		text, _ := io.ReadAll(p)
		a.store("mail."+kind, string(text))
	}
	return nil
}

// poll waits for Alertmanager and its messages.
var poll = testkit.Poll{Every: 20 * time.Millisecond, Limit: 20 * time.Second}

func (a *alertmanager) post(t *testing.T, alerts ...alert) {
	t.Helper()
	body, err := json.Marshal(alerts)
	if err != nil {
		t.Fatal(err)
	}
	poll.Eventually(t, func() error {
		resp, err := http.Post(a.url+"/api/v2/alerts", "application/json", bytes.NewReader(body))
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("the alerts were refused: %s", resp.Status)
		}
		return nil
	})
}

func (a *alertmanager) text(name string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[name]
}

// want waits until some fields have a text.
func (a *alertmanager) want(t *testing.T, text string, names ...string) {
	t.Helper()
	poll.Eventually(t, func() error {
		for _, name := range names {
			if got := a.text(name); got != text {
				return fmt.Errorf("%s is\n%q, want\n%q", name, got, text)
			}
		}
		return nil
	})
}
