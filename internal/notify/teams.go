package notify

import (
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// teamsWorkflow returns the HTTPS URL if the address is that of a Microsoft Teams workflow, and otherwise nil. A workflow is recognized by
// its path, because the host differs between Microsoft's clouds and has changed over time. shoutrrr cannot be used here: it supports only
// the Office 365 connectors, which Microsoft has retired.
func (a Address) teamsWorkflow() *url.URL {
	u, err := url.Parse(a.URL)
	if err != nil || a.IsHeartbeat() || u.Host == "" {
		return nil
	}
	if !strings.Contains(u.Path, "/workflows/") || !strings.Contains(u.Path, "/triggers/") {
		return nil
	}
	switch u.Scheme {
	case "https", "teams", "teams+https":
		u.Scheme = "https"
		return u
	}
	return nil
}

// signaturePattern matches the parameter sig of a workflow's URL, which is URL-safe Base64.
var signaturePattern = regexp.MustCompile(`^[\w=-]+$`)

// checkWorkflow returns an error if the URL of a workflow is incomplete or was damaged by copying, so that Teams would accept no message.
func checkWorkflow(u *url.URL) error {
	const again = "copy the whole link of the workflow again"
	switch query := u.Query(); {
	case strings.ContainsAny(u.Path+u.RawQuery, `\;`):
		return errors.New(`teams: the address contains \ or &amp; from a shell or a web page: ` + again)
	case query.Get("api-version") == "":
		return errors.New("teams: the address has no api-version=: " + again)
	case query.Get("sig") == "":
		return errors.New("teams: the address has no sig=: let Anyone trigger the workflow, and " + again)
	case !signaturePattern.MatchString(query.Get("sig")):
		return errors.New("teams: sig= has a character that no signature has, such as a comma or a dot at its end: " + again)
	case strings.HasPrefix(u.Path, "//"):
		return errors.New("teams: write the link of the workflow as it is, with nothing before https://")
	}
	return nil
}

type teamsMessage struct {
	Type        string            `json:"type"`
	Summary     string            `json:"summary"`
	Attachments []teamsAttachment `json:"attachments"`
}

type teamsAttachment struct {
	ContentType string       `json:"contentType"`
	Content     adaptiveCard `json:"content"`
}

type adaptiveCard struct {
	Schema  string          `json:"$schema"`
	Type    string          `json:"type"`
	Version string          `json:"version"`
	Body    []richTextBlock `json:"body"`
	Teams   struct {
		Width string `json:"width"`
	} `json:"msteams"`
}

// A richTextBlock is a paragraph of an Adaptive Card. Unlike in a TextBlock, Teams interprets no Markdown in it.
type richTextBlock struct {
	Type    string    `json:"type"`
	Spacing string    `json:"spacing"`
	Inlines []textRun `json:"inlines"`
}

type textRun struct {
	Type   string `json:"type"`
	Text   string `json:"text"`
	Weight string `json:"weight,omitempty"`
	Color  string `json:"color,omitempty"`
}

func (c *adaptiveCard) addLine(spacing string, run textRun) {
	run.Type = "TextRun"
	c.Body = append(c.Body, richTextBlock{Type: "RichTextBlock", Spacing: spacing, Inlines: []textRun{run}})
}

// teamsSize returns an upper bound for the bytes that a text needs in the JSON of a card.
func teamsSize(text string) int {
	const (
		perLine   = 90 // the JSON of one richTextBlock around its text
		perEscape = len(`\u003c`)
	)
	size := len(text) + perLine*strings.Count(text, "\n")
	for _, r := range text {
		if strings.ContainsRune("<>&\"\\\t", r) {
			size += perEscape
		}
	}
	return size
}

func teamsRequest(workflow *url.URL, n Notification) request {
	card := adaptiveCard{Schema: "http://adaptivecards.io/schemas/adaptive-card.json", Type: "AdaptiveCard", Version: "1.2"}
	card.Teams.Width = "Full"
	card.addLine("None", textRun{Text: n.Title, Weight: "Bolder", Color: pick(n.HighPriority, "Attention", "")})

	spacing := "Default"
	for line := range strings.SplitSeq(fit(n.Body, maxTeams, teamsSize), "\n") {
		if line == "" {
			spacing = "Default"
			continue
		}
		card.addLine(spacing, textRun{Text: line})
		spacing = "None"
	}

	attachment := teamsAttachment{ContentType: "application/vnd.microsoft.card.adaptive", Content: card}
	return request{
		url:  workflow.String(),
		body: teamsMessage{Type: "message", Summary: n.Title, Attachments: []teamsAttachment{attachment}},
		// A workflow usually answers 202, before it runs. A workflow with the action "Response" can answer 200 instead. That counts only
		// with an empty body, because a login page also answers 200.
		confirmed:  func(status int, answer []byte) bool { return status == http.StatusAccepted || len(answer) == 0 },
		isOwnError: isWorkflowError,
	}
}
