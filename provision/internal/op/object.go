package op

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// Object plans a new object, or a change of the fields that edit sets. c has the object's noun in Text ("storage local"), its
// node and its risk. secrets returns parameters for a new object that the API does not show; it can be nil.
func Object[T any](e *Env, k pve.Objects[T], c engine.Change, name string, have map[string]T, edit func(*T),
	secrets func(*Op) (pve.Params, error),
) []engine.Change {
	is, exists := have[name]
	want, differences := pve.Edit(is, edit)
	if len(differences) == 0 {
		return nil
	}

	verb := "create"
	c.Action = engine.Create
	if exists {
		verb = "change"
		c.Action = engine.Update
	}

	var old, to, texts []string
	for _, d := range differences {
		isName := d.To == name && slices.Contains([]string{"storage", "sid", "group", "rule", "id", "iface"}, d.Field)
		if exists || !isName { // c.Text has the name
			texts = append(texts, differenceText(d.Field, d.From, d.To))
		}
		if exists {
			old = append(old, strings.TrimSpace(d.Field+" "+d.From))
		}
		to = append(to, strings.TrimSpace(d.Field+" "+d.To))
		if exists && slices.Contains(k.Fixed, d.Field) {
			c = Forbidden(c, "Proxmox VE cannot change "+d.Field+" after creation; use another name in the file. Remove the old one only if nothing uses it")
		}
	}
	c.From = strings.Join(old, ", ")
	c.To = strings.Join(to, ", ")
	c.Text = verb + " " + c.Text
	c = WithDetails(c, strings.Join(texts, ", "))

	c.Do = e.Do(func(o *Op) (err error) {
		if exists {
			o.Keep(strings.ReplaceAll(strings.TrimPrefix(c.Node+"-"+c.Path, "-"), "/", "-"), c.From)
			return o.Write(c.Node, func(ctx context.Context, api pve.API) (string, error) { return k.Update(ctx, api, name, edit) })
		}
		var more pve.Params
		if secrets != nil {
			if more, err = secrets(o); err != nil {
				return err
			}
		}
		return o.Write(c.Node, func(ctx context.Context, api pve.API) (string, error) { return k.Create(ctx, api, want, more) })
	})
	return []engine.Change{c}
}

// differenceText describes the change of one field.
func differenceText(field, from, to string) string {
	switch {
	case from == "":
		return field + " " + to
	case to == "":
		return "remove " + field + " " + from
	}
	return field + " " + from + " → " + to
}

// WithDetails returns a change whose text ends with details in brackets. The error of a failed change leaves them out.
func WithDetails(c engine.Change, details string) engine.Change {
	c.Summary = c.Text
	c.Text += " (" + details + ")"
	return c
}

// Forbidden returns a change that apply refuses. note has the reason, and what to do.
func Forbidden(c engine.Change, note string) engine.Change {
	c.Action = engine.Forbidden
	c.Note = note
	return c
}

// Remove plans the removal of an object.
func (e *Env) Remove(node, path, text string, do func(*Op) error) engine.Change {
	return engine.Change{Node: node, Text: "remove " + text, Path: path, From: "there", Action: engine.Update, Do: e.Do(do)}
}
