package notify

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

const workflowPath = "/powerautomate/automations/direct/workflows/0123456789abcdef/triggers/manual/paths/invoke" +
	"?api-version=1&sp=%2Ftriggers%2Fmanual%2Frun&sv=1.0&sig=secret99-_x"

// sendToWorkflow sends a note to a local workflow with a fixed answer, and returns the body of the request.
func sendToWorkflow(t *testing.T, scheme string, n Notification, status int, answer string) (string, error) {
	t.Helper()
	var body []byte
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || r.RequestURI != workflowPath || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("request: %s %s %v", r.Method, r.RequestURI, r.Header)
		}
		body, _ = io.ReadAll(r.Body)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	}))
	all, err := ParseNotify(scheme + "://" + server.Listener.Addr().String() + workflowPath)
	if err != nil || all[0].Kind() != "teams" {
		t.Fatal(all, err)
	}
	err = (&Sender{Client: server.Client()}).Send(t.Context(), all[0], n)
	server.Close()
	return string(body), err
}

func TestTeamsGetsACardWithoutMarkup(t *testing.T) {
	const want = `{"type":"message","summary":"pve2 is down","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive","content":{` +
		`"$schema":"http://adaptivecards.io/schemas/adaptive-card.json","type":"AdaptiveCard","version":"1.2","body":[` +
		`{"type":"RichTextBlock","spacing":"None","inlines":[{"type":"TextRun","text":"pve2 is down","weight":"Bolder","color":"Attention"}]},` +
		`{"type":"RichTextBlock","spacing":"Default","inlines":[{"type":"TextRun","text":"_a_ [b](c)"}]},` +
		`{"type":"RichTextBlock","spacing":"None","inlines":[{"type":"TextRun","text":"d"}]}],"msteams":{"width":"Full"}}}]}`
	for _, scheme := range []string{"https", "teams", "teams+https"} {
		got, err := sendToWorkflow(t, scheme, Notification{Title: "pve2 is down", Body: "_a_ [b](c)\nd\n", HighPriority: true}, http.StatusAccepted, "")
		if err != nil || got != want {
			t.Errorf("%s: %v\n%s", scheme, err, got)
		}
	}
}

func TestACardFitsIntoAMessageOfTeams(t *testing.T) {
	for _, part := range []string{"a\n", "<", "ä"} {
		long := strings.Repeat(part, 30_000)
		got, err := sendToWorkflow(t, "https", Notification{Title: long, Body: long}, http.StatusAccepted, "")
		if err != nil || 2*utf16Length(got) > 28_000 {
			t.Errorf("%q: %d units, %v", part, utf16Length(got), err)
		}
	}
}

func TestOnlyTheWorkflowConfirmsAMessage(t *testing.T) {
	for _, tt := range []struct {
		status       int
		answer, want string
		refused      bool
	}{
		{200, "<html>Sign in</html>", "did not confirm", false},
		{502, "", "did not confirm", false},
		{429, `{"error":{"code":"Throttled","message":"Try later."}}`, "Requests: Try later.", false},
		{400, `{"error":{"code":"WorkflowTriggerIsNotEnabled","message":"It is off."}}`, "refused: It is off.", true},
	} {
		_, err := sendToWorkflow(t, "https", Notification{Title: "a"}, tt.status, tt.answer)
		if _, refused := errors.AsType[*refusedError](err); err == nil || refused != tt.refused || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%d: %v", tt.status, err)
		}
	}
}

func TestAWorkflowAddressThatCannotWorkIsRefused(t *testing.T) {
	const address = "https://flow.example" + workflowPath
	for line, want := range map[string]string{
		strings.ReplaceAll(address, "&", "&amp;"): "from a shell or a web page",
		strings.ReplaceAll(address, "&", `\&`):    "from a shell or a web page",
		strings.Split(address, "&")[0]:            "has no sig=",
		strings.Split(address, "?")[0]:            "has no api-version=",
		address + ",":                             "that no signature has",
		address + "…":                             "that no signature has",
		"teams://" + address:                      "nothing before https://",
	} {
		if _, err := ParseNotify(line); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret99") {
			t.Errorf("%s: %v", line, err)
		}
	}
	if _, err := Addresses([]string{address}, "", nil); err == nil || !strings.Contains(err.Error(), "write it into a file") {
		t.Errorf("on the command line: %v", err)
	}
}
