package statuspage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/exporter/silences"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/text/human"
)

const (
	maxFormSize  = 8 << 10 // bytes
	writeTimeout = 30 * time.Second
)

// serveSilence handles the forms of the page, and leads back to it. They are posted to the address of the page itself, so that they work
// behind a proxy with a path. The server has checked the login and the origin.
func (h home) serveSilence(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxFormSize)
	formErr := r.ParseForm()
	back, addressErr := parseAddress(r.URL.Query(), time.Now())
	if err := errors.Join(formErr, addressErr); err != nil {
		http.Error(w, "invalid form: "+err.Error(), http.StatusBadRequest)
		return
	}

	// A browser that leaves must not cut a silence of two parts in half.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), writeTimeout)
	defer cancel()
	err := h.changeSilence(ctx, r.PostForm, silences.Request{User: sites.UserOf(r), Client: r.RemoteAddr})

	if _, isRefused := errors.AsType[silences.RefusedError](err); isRefused {
		http.Error(w, "Nothing was changed: "+err.Error(), http.StatusBadRequest)
	} else if err != nil {
		http.Error(w, "The change has failed: "+err.Error(), http.StatusBadGateway)
	} else {
		w.Header().Set("Location", back.withForm("").String()) // http.Redirect would make it absolute, without the path of a proxy
		w.WriteHeader(http.StatusSeeOther)
	}
}

// changeSilence does what a form asks for. A form has no matchers: it names an alert, a silence, a node or a guest of this cluster.
func (h home) changeSilence(ctx context.Context, form url.Values, r silences.Request) (err error) {
	if err := checkSilenceForm(form); err != nil {
		return err
	}
	r.Note = strings.TrimSpace(form.Get("note"))
	r.Duration = silences.MaxDuration
	if text := form.Get("for"); text != "" {
		if r.Duration, err = human.ParseDuration(text); err != nil {
			return silences.RefusedError{Reason: "for: " + err.Error()}
		}
	}

	switch {
	case form.Has("alert"):
		return h.cfg.Silences.Acknowledge(ctx, form.Get("alert"), r)
	case form.Has("end"):
		return h.cfg.Silences.End(ctx, form.Get("end"), r)
	case form.Get("for") == "":
		return silences.RefusedError{Reason: "planned work needs a time: choose one"}
	}

	state, _ := h.cfg.Scraper.RecentState(ctx, time.Now)
	subject, isKnown := workSubject(address{node: form.Get("node"), guest: form.Get("guest")}, state)
	if !isKnown {
		return silences.RefusedError{Reason: "the cluster has no such node or guest now: go back, and reload the page"}
	}
	return h.cfg.Silences.SilenceForWork(ctx, subject, r)
}

func checkSilenceForm(form url.Values) error {
	subjects := 0
	for name, values := range form {
		switch name {
		case "alert", "end", "node", "guest":
			subjects += len(values)
		case "note", "for":
		default:
			return silences.RefusedError{Reason: fmt.Sprintf("the form has no field %.40q: for other conditions, use `quorate silence add`", name)}
		}
	}
	if subjects != 1 {
		return silences.RefusedError{Reason: "the form must have exactly one of the fields alert, end, node and guest"}
	}
	return nil
}
