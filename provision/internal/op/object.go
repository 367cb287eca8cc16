package op

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// Object plans to create or to change the Proxmox VE object with this name, so that it has the fields that edit sets. k is the kind of the
// object, and have are the existing objects of this kind. c is the template of the change: the caller fills in Node, Path and Risk, and
// names the object in Text ("storage local").
//
// secrets can be nil. It returns parameters that the API never shows, such as a password. They are sent with the change.
func Object[T any](e *Env, k pve.Objects[T], c engine.Change, name string, have map[string]T, edit func(*T),
	secrets func(*Op) (pve.Params, error),
) []engine.Change {
	is, exists := have[name]
	want, differences := pve.Edit(is, edit)
	if len(differences) == 0 {
		return nil
	}

	if exists {
		c = describeUpdate(c, differences, k.Fixed)
	} else {
		c = describeCreation(c, differences, name)
	}

	if c.Effect != nil {
		c.Effect.Differences = differences
	}

	c.Do = e.Do(func(o *Op) (err error) {
		var more pve.Params
		if secrets != nil {
			if more, err = secrets(o); err != nil {
				return err
			}
		}
		if exists {
			nodeAndPath := strings.TrimPrefix(c.Node+"-"+c.Path, "-")
			if err := o.Keep(strings.ReplaceAll(nodeAndPath, "/", "-"), c.From); err != nil {
				return err
			}
			return o.Write(c.Node, func(ctx context.Context, api pve.API) (string, error) {
				return k.UpdateWith(ctx, api, name, edit, more)
			})
		}
		return o.Write(c.Node, func(ctx context.Context, api pve.API) (string, error) { return k.Create(ctx, api, want, more) })
	})
	return []engine.Change{c}
}

// describeCreation completes c as the creation of the object with this name.
func describeCreation(c engine.Change, fields []pve.Difference, name string) engine.Change {
	var to, details []string
	for _, d := range fields {
		to = append(to, strings.TrimSpace(d.Field+" "+d.To))
		isName := d.To == name && slices.Contains([]string{"storage", "sid", "group", "rule", "id", "iface"}, d.Field)
		if !isName { // c.Text has the name already
			details = append(details, differenceText(d.Field, d.From, d.To))
		}
	}

	c.Action = engine.Create
	c.From = ""
	c.To = strings.Join(to, ", ")
	c.Text = "create " + c.Text
	return WithDetails(c, strings.Join(details, ", "))
}

// describeUpdate completes c as the change of an existing object. The change is forbidden if one of the fields in fixed differs.
func describeUpdate(c engine.Change, differences []pve.Difference, fixed []string) engine.Change {
	c.Action = engine.Update
	var from, to, details []string
	for _, d := range differences {
		from = append(from, strings.TrimSpace(d.Field+" "+d.From))
		to = append(to, strings.TrimSpace(d.Field+" "+d.To))
		details = append(details, differenceText(d.Field, d.From, d.To))
		if slices.Contains(fixed, d.Field) {
			c = Forbidden(c, "Proxmox VE cannot change "+d.Field+" after creation; use another name in the file. Remove the old one only if nothing uses it")
		}
	}

	c.From = strings.Join(from, ", ")
	c.To = strings.Join(to, ", ")
	c.Text = "change " + c.Text
	return WithDetails(c, strings.Join(details, ", "))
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

// WithDetails appends details, if there are any, in brackets to the text of a change. The short text stays in Summary, for the error message if the change
// fails.
func WithDetails(c engine.Change, details string) engine.Change {
	c.Summary = c.Text
	if details != "" {
		c.Text += " (" + details + ")"
	}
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
