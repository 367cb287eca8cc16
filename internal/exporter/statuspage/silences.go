package statuspage

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/silences"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/text/shellquote"
)

//go:embed silences.html
var silencesText string

//go:embed silences.css
var silencesStyle string

const (
	// maxOpenLines is the number of alerts, and that of silences, before their fold.
	maxOpenLines = 5
	// maxShownText limits each text of another tool's silence.
	maxShownText = 500
	// workForm is the form of an address for planned work. Any other is the fingerprint of an alert.
	workForm = "work"
)

// A silencesView has the alerts that send messages, and the silences. On the page of a subject, it has only those about that.
type silencesView struct {
	Lists   []silenceList
	Unknown string // why they are missing

	Action      string // the address to which a button posts
	WorkLink    string // to the form for planned work on the subject
	WorkCommand string // replaces WorkLink without a login
	Form        *silenceForm
}

// A silenceList is some lines, and a fold with the rest.
type silenceList struct {
	ID, Title    string
	Open, Folded []silenceLine
}

// A silenceLine is an alert that can be acknowledged, or a silence that can be ended.
type silenceLine struct {
	ID       string
	Severity cluster.Severity // of the alert, or the worst of those that the silence suppresses
	Text     string
	Note     string // what a person has written
	State    string

	Button, Field, Value string // without a login, there is no Button
	NoteLink             string
	Command              string // replaces the button
}

// A silenceForm asks for a note and a time. It is outside the part of the page that a refresh replaces.
type silenceForm struct {
	Title, About, Button string // without a Button, it only says why there is no form
	Field, Value         string
	Note                 string
	Times                []silenceTime
}

// A silenceTime is a choice for the end of a silence.
type silenceTime struct {
	Value, Title string
	IsChosen     bool
}

// MaxNoteLength returns the limit of the form's text field.
func (silenceForm) MaxNoteLength() int { return silences.MaxNoteLength }

// readSilences starts to read the alerts and silences. The returned function waits for them as long as the page may.
func (h home) readSilences(ctx context.Context) func() (silences.Listing, error) {
	if h.cfg.Silences == nil {
		return func() (silences.Listing, error) { return silences.Listing{}, silences.ErrNoAlertmanager }
	}
	read := func(ctx context.Context, _ time.Time) (silences.Listing, error) { return h.cfg.Silences.List(ctx) }
	await := h.silences.Refresh(ctx, 0, h.cfg.History.MaxWait, read)
	return func() (silences.Listing, error) {
		await()
		return h.silences.Result(maxPagerAge)
	}
}

// withSuppressions returns the alerts of the core with what Alertmanager does with them. core may be nil.
func withSuppressions(core *history.CoreAlerts, l silences.Listing) *history.CoreAlerts {
	if core == nil {
		return nil
	}
	sent := map[cluster.FaultKey]prom.Alert{}
	for _, a := range l.Alerts {
		sent[cluster.AlertOf(a.Labels).Key()] = a
	}

	marked := &history.CoreAlerts{All: slices.Clone(core.All), Err: core.Err, HasSuppressions: true}
	for i, a := range marked.All {
		status := sent[a.Key()].Status
		marked.All[i].Silenced = len(status.SilencedBy) > 0
		marked.All[i].Inhibited = len(status.InhibitedBy) > 0
	}
	return marked
}

// A silencesBuilder makes the silencesView of the page at an address.
type silencesBuilder struct {
	silences.Listing
	address  address
	state    cluster.State
	guest    pve.Guest // of the address
	hasLogin bool
}

// newSilencesView returns nil if the exporter has no Alertmanager.
func newSilencesView(a address, form string, s cluster.State, l silences.Listing, err error, hasLogin bool) *silencesView {
	switch {
	case errors.Is(err, silences.ErrNoAlertmanager):
		return nil
	case errors.Is(err, history.ErrLoading):
		return &silencesView{Unknown: "Alertmanager has not answered yet"}
	case err != nil:
		return &silencesView{Unknown: err.Error()}
	}

	b := silencesBuilder{Listing: l, address: a, state: s, guest: findGuest(a.guest, s), hasLogin: hasLogin}
	b.Alerts = nil
	for _, alert := range l.Alerts {
		if alert.Name() != alerts.TeamsAlert && b.isAboutSubject(alert) { // a team's message repeats an alert of this list
			b.Alerts = append(b.Alerts, alert)
		}
	}
	slices.SortFunc(b.Alerts, compareAsInMessages)

	v := &silencesView{Action: a.String()}
	v.addList("to-acknowledge", "Alerts that send messages", b.alertLines())
	v.addList("silenced", "Acknowledged and silenced", b.silenceLines())

	work := b.workForm()
	switch {
	case work == nil:
	case hasLogin:
		v.WorkLink = a.withForm(workForm).String()
	default:
		v.WorkCommand = b.command([]string{"--" + work.Field, work.Value}, map[string]string{"cluster": l.Cluster})
	}
	if hasLogin && form == workForm {
		v.Form = work
	} else if hasLogin && form != "" {
		v.Form = b.alertForm(form)
	}
	return v
}

// compareAsInMessages puts the alert first that is the title of a message: the newest of the worst.
func compareAsInMessages(a, b prom.Alert) int {
	return cmp.Or(urgency(severityOf(a))-urgency(severityOf(b)), b.StartsAt.Compare(a.StartsAt), cmp.Compare(a.Fingerprint, b.Fingerprint))
}

func severityOf(a prom.Alert) cluster.Severity { return cluster.Severity(a.Labels["severity"]) }

func alertTitle(a prom.Alert) string { return cmp.Or(a.Annotations["summary"], a.Name()) }

func (v *silencesView) addList(id, title string, lines []silenceLine) {
	if open := min(len(lines), maxOpenLines); open > 0 {
		v.Lists = append(v.Lists, silenceList{ID: id, Title: title, Open: lines[:open], Folded: lines[open:]})
	}
}

func (b silencesBuilder) isAboutSubject(alert prom.Alert) bool {
	a := cluster.AlertOf(alert.Labels)
	switch {
	case b.address.guest != "":
		id, _ := pve.ParseGuestID(a.Guest.ID)
		return id.VMID != 0 && id.VMID == b.guest.VMID
	case b.address.storage != "" || b.address.pool != "":
		return a.Detail == cmp.Or(b.address.storage, b.address.pool)
	case b.address.node != "":
		return a.Node == b.address.node
	}
	return b.address.availability == ""
}

// alertLines leaves out the alerts that are suppressed. One that is inhibited sends its own message when its cause has ended.
func (b silencesBuilder) alertLines() (lines []silenceLine) {
	for _, a := range b.Alerts {
		if len(a.Status.SilencedBy)+len(a.Status.InhibitedBy) > 0 {
			continue
		}

		line := silenceLine{ID: a.Fingerprint, Severity: severityOf(a), Text: alertTitle(a), Field: "alert", Value: a.Fingerprint}
		if b.hasLogin {
			line.Button = "Acknowledge"
			line.NoteLink = b.address.withForm(a.Fingerprint).String()
		} else {
			labels := map[string]string{}
			for _, name := range silences.NamingLabels(a.Name()) {
				labels[name] = a.Labels[name]
			}
			line.Command = b.command([]string{"--alert", a.Name()}, labels)
		}
		lines = append(lines, line)
	}
	return lines
}

// silenceLines lists those first that suppress the worst alerts.
func (b silencesBuilder) silenceLines() (lines []silenceLine) {
	for _, s := range b.Silences {
		var suppressed []prom.Alert
		for _, a := range b.Alerts {
			if slices.ContainsFunc(a.Status.SilencedBy, func(id string) bool { return slices.Contains(s.IDs, id) }) {
				suppressed = append(suppressed, a)
			}
		}
		if suppressed != nil || b.namesSubject(s) {
			lines = append(lines, b.silenceLine(s, suppressed))
		}
	}
	slices.SortStableFunc(lines, func(a, b silenceLine) int { return urgency(a.Severity) - urgency(b.Severity) })
	return lines
}

func (b silencesBuilder) namesSubject(s prom.Silence) bool {
	switch {
	case b.address.guest != "":
		return slices.Contains(s.Matches, "guest "+strconv.Itoa(b.guest.VMID))
	case b.address.hasSubject():
		return b.address.storage == "" && slices.Contains(s.Matches, "node "+b.address.node)
	}
	return b.address.availability == ""
}

func (b silencesBuilder) silenceLine(s prom.Silence, suppressed []prom.Alert) silenceLine {
	now := b.state.At
	line := silenceLine{ID: s.IDs[0], Severity: cluster.Info, Field: "end", Value: s.IDs[0]}
	if suppressed != nil {
		line.Severity = severityOf(suppressed[0])
	}
	if b.hasLogin {
		line.Button = "End"
	} else {
		line.Command = "quorate silence end " + shellquote.Word(s.ID()) + b.alertmanagerFlag()
	}

	if ack, is := silences.AsAcknowledgement(s); is {
		line.Text = ack.Summary
		line.Note = ack.Note
		line.State = fmt.Sprintf("acknowledged by %s at %s, until the fault ends or %s", ack.User, human.Clock(s.Begins, now), clockWithYear(s.Ends, now))
		if b.hasLogin && suppressed != nil {
			line.NoteLink = b.address.withForm(suppressed[0].Fingerprint).String()
		}
	} else {
		line.Text = b.conditions(s)
		line.Note = s.Comment
		line.State = "silenced by " + s.By
		if s.BeginsAfter(now) {
			line.State += " from " + clockWithYear(s.Begins, now)
		}
		line.State += " until " + clockWithYear(s.Ends, now)
		if suppressed != nil {
			line.State += "; suppresses " + human.Count(len(suppressed), "alert")
		}
	}

	line.Text = plaintext.Cut(line.Text, maxShownText)
	line.Note = plaintext.Cut(line.Note, maxShownText)
	line.State = plaintext.Cut(line.State, maxShownText)
	return line
}

func clockWithYear(t, now time.Time) string {
	if t.Sub(now) > 180*24*time.Hour {
		return human.Zoned(t, now)
	}
	return human.Clock(t, now)
}

// conditions says what a silence selects, with the names of guests.
func (b silencesBuilder) conditions(s prom.Silence) string {
	var parts []string
	for _, match := range s.Matches {
		if vmid, is := strings.CutPrefix(match, "guest "); is {
			if g := findGuest(vmid, b.state); g.Kind != "" {
				match = g.String()
			}
		}
		if match != "cluster="+b.Cluster {
			parts = append(parts, match)
		}
	}

	text := cmp.Or(strings.Join(parts, ", "), "all alerts")
	if s.Absence {
		text += ", with the warnings of its absence"
	}
	if isShared := b.Alertmanager != "" && b.Cluster != "" && s.Labels()["cluster"] == ""; isShared {
		text += " (not only in this cluster)"
	}
	return text
}

// command returns the `quorate silence add` with some flags, and with the labels that have a value.
func (b silencesBuilder) command(flags []string, labels map[string]string) string {
	var pairs []string
	for name, value := range labels {
		if value != "" {
			pairs = append(pairs, name+"="+value)
		}
	}
	slices.Sort(pairs)
	for _, pair := range pairs {
		flags = append(flags, "--label", pair)
	}

	text := "quorate silence add"
	for _, word := range flags {
		text += " " + shellquote.Word(word)
	}
	return text + " --for 2h" + b.alertmanagerFlag()
}

func (b silencesBuilder) alertmanagerFlag() string {
	if b.Alertmanager == "" {
		return ""
	}
	return " --alertmanager " + shellquote.Word(b.Alertmanager)
}

// workForm returns nil unless the page is that of a guest or node that the cluster has.
func (b silencesBuilder) workForm() *silenceForm {
	subject, isKnown := workSubject(b.address, b.state)
	if !isKnown {
		return nil
	}

	form := &silenceForm{Button: "Silence", Times: []silenceTime{
		{Value: "1h", Title: "1 hour"},
		{Value: "2h", Title: "2 hours", IsChosen: true},
		{Value: "8h", Title: "8 hours"},
		{Value: "1d", Title: "1 day"},
		{Value: "7d", Title: "7 days"},
	}}
	if subject.Guest != 0 {
		form.Title = "Silence " + b.guest.String() + " for planned work"
		form.About = "Alerts about its node or the whole cluster are still sent."
		form.Field = "guest"
		form.Value = strconv.Itoa(subject.Guest)
		return form
	}
	form.Title = "Silence " + subject.Node + " for planned work"
	form.About = "This covers the node, its OSDs and disks, and the warnings of its absence. Alerts about its guests are still sent."
	form.Field = "node"
	form.Value = subject.Node
	return form
}

// workSubject returns the guest or node of an address. isKnown is false if the cluster has no such one.
func workSubject(a address, s cluster.State) (subject prom.Selector, isKnown bool) {
	switch {
	case a.guest != "":
		g := findGuest(a.guest, s)
		return prom.Selector{Guest: g.VMID}, g.Node != ""
	case a.storage != "" || a.pool != "" || a.node == "":
		return subject, false
	}
	_, isKnown = s.Node(a.node)
	return prom.Selector{Node: a.node}, isKnown
}

func (b silencesBuilder) alertForm(fingerprint string) *silenceForm {
	i := slices.IndexFunc(b.Alerts, func(a prom.Alert) bool { return a.Fingerprint == fingerprint })
	if i < 0 {
		return &silenceForm{Title: "This alert does not fire any more"}
	}

	form := &silenceForm{
		Title:  alertTitle(b.Alerts[i]),
		About:  "No reminder comes. If the fault gets worse, or ends and returns, you get a message.",
		Button: "Acknowledge",
		Field:  "alert",
		Value:  fingerprint,
		Times: []silenceTime{
			{Title: "Until it ends", IsChosen: true},
			{Value: "1h", Title: "1 hour"},
			{Value: "8h", Title: "8 hours"},
			{Value: "1d", Title: "1 day"},
		},
	}
	for _, s := range b.Silences {
		if ack, is := silences.AsAcknowledgement(s); is && s.Selects(b.Alerts[i].Labels) {
			form.Note = ack.Note
		}
	}
	return form
}
