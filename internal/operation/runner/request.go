package runner

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
)

// A Request is an operation that the user has confirmed, as the client sends it to a unit. It is stored on the node, so only Input may
// contain secrets. It needs no login data: the unit logs in to the nodes with the SSH key of root.
type Request struct {
	ID        string          `json:"id"`
	Kind      progress.Kind   `json:"kind"`
	Name      string          `json:"name"`    // selects the function that does the work, see Operation.Name
	Command   string          `json:"command"` // as messages show it: maintenance enable pve2
	Options   json.RawMessage `json:"options"`
	Nodes     []string        `json:"nodes"` // in the order of the cluster file
	Transport string          `json:"transport"`
	Who       string          `json:"who,omitempty"`
	Wait      bool            `json:"wait,omitempty"`   // wait if another run has the cluster lock
	AtBoot    bool            `json:"atBoot,omitempty"` // continue after a boot of the node
	Made      time.Time       `json:"made"`             // set by Start, by the clock of the node
	Timeout   time.Duration   `json:"timeout"`

	AlertsFile *operation.AlertsFile `json:"alertsFile,omitempty"`

	// Input is data with secrets, and is never written to a disk. The first start of the unit reads and removes it, so an operation
	// with Input cannot be resumed.
	Input    []byte `json:"-"`
	HasInput bool   `json:"hasInput,omitempty"` // set by Start
}

// NewID returns an ID for a request.
func NewID(now time.Time) string {
	return now.UTC().Format("20060102-150405-") + strings.ToLower(rand.Text()[:4])
}

// A Report is the result of an operation.
type Report interface {
	Text() string
	OK() bool
}

// Work is a function that carries out an operation, and passes its progress to onEvent. It can return a nil report.
type Work func(ctx context.Context, job operation.Job, onEvent func(ui.Event)) (Report, error)

// A Result is what the command prints at the end, in each format, and its exit code.
type Result struct {
	Text     string `json:"text,omitempty"`
	JSON     string `json:"json,omitempty"`
	JSONLine string `json:"jsonLine,omitempty"`
	Exit     int    `json:"exit"`
	Error    string `json:"error,omitempty"`

	Note     string `json:"note,omitempty"`     // a part of Text that JSON lacks; with JSON output, it goes to stderr
	Declined bool   `json:"declined,omitempty"` // the unit has changed nothing, and the command can do the work itself
}

// A Rendered is a Report that already contains its finished Result. It is for an operation with its own output formats and exit codes. The
// Result is passed on unchanged, so it must contain no secrets.
type Rendered struct{ Result Result }

// Text implements Report.
func (r Rendered) Text() string { return r.Result.Text }

// OK implements Report.
func (r Rendered) OK() bool { return r.Result.Exit == operation.ExitOK }

// resultOf renders the report of an operation in each format, and converts its error to an exit code and a text without secrets.
func resultOf(report Report, err error, redact *ui.Redactor) Result {
	if rendered, ok := report.(Rendered); ok && err == nil {
		return rendered.Result
	}
	var r Result
	if report != nil {
		var indented, line strings.Builder
		err = errors.Join(err, ui.WriteJSON(&indented, report), ui.WriteJSONLine(&line, report))
		r = Result{Text: report.Text(), JSON: indented.String(), JSONLine: line.String()}
	}
	switch {
	case err != nil:
		r.Exit = operation.ExitCode(err, nodes.Unreachable)
		r.Error = ui.PlainError(redact.Clean(err.Error()))
	case report != nil && !report.OK():
		r.Exit = operation.ExitVerify
	}
	return r
}
