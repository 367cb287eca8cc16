package pve

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// Objects describes one kind of objects in the API: their path, and what a PUT must contain so that it changes only the intended
// properties.
type Objects[T any] struct {
	Path string // of the list; an object is at PATH/NAME
	Noun string // for messages: "HA rule"
	One  bool   // there is only one object, at Path

	Whole  []string // properties that a PUT removes if it does not contain them
	Always []string // properties that a PUT must contain
	Fixed  []string // properties that cannot be changed
	Digest bool     // a PUT sends the digest of the last read, and fails if another user has changed the object since
}

// List reads all objects.
func (k Objects[T]) List(ctx context.Context, api API) ([]T, error) {
	var rows []Settings
	if k.One {
		rows = make([]Settings, 1)
		if err := api.Do(ctx, "GET", k.Path, nil, &rows[0]); err != nil {
			return nil, err
		}
	} else if err := api.Do(ctx, "GET", k.Path, nil, &rows); err != nil {
		return nil, err
	}

	out := make([]T, len(rows))
	for i, r := range rows {
		if len(r) == 0 && !k.One {
			return nil, requestError("GET", k.Path, rowError(i, errIncompleteRow, []byte("{}")))
		}
		readObject(r, &out[i])
	}
	return out, nil
}

// ByName reads all objects, by their names. If k.One is set, the only object has the name "".
func (k Objects[T]) ByName(ctx context.Context, api API) (map[string]T, error) {
	all, err := k.List(ctx, api)
	if err != nil {
		return nil, err
	}
	out := map[string]T{}
	for _, o := range all {
		out[k.name(o)] = o
	}
	return out, nil
}

func (k Objects[T]) name(o T) string {
	if k.One {
		return ""
	}
	return fmt.Sprint(reflect.ValueOf(o).Field(0).Interface())
}

// Create creates an object. secrets are further parameters of the request for which T has no field, such as a password. It returns the UPID
// if the API has started a task, and else "".
func (k Objects[T]) Create(ctx context.Context, api API, o T, secrets Params) (upid string, err error) {
	p := Params{}
	for name, value := range settings(o) {
		p[name] = value
	}
	maps.Copy(p, secrets)
	return k.send(ctx, api, "POST", k.Path, p)
}

// Update reads the current object, calls edit on a copy, and sends the changes, if there are any. It returns the UPID if the API has
// started a task, and else "".
func (k Objects[T]) Update(ctx context.Context, api API, name string, edit func(*T)) (upid string, err error) {
	return k.UpdateWith(ctx, api, name, edit, nil)
}

// UpdateWith is like Update, and sends secrets along with the changes, as Create does.
func (k Objects[T]) UpdateWith(ctx context.Context, api API, name string, edit func(*T), secrets Params) (upid string, err error) {
	all, err := k.ByName(ctx, api)
	if err != nil {
		return "", err
	}

	path := k.Path
	if k.One {
		name = ""
	} else {
		path += "/" + url.PathEscape(name)
	}
	have, ok := all[name]
	if !ok {
		return "", fmt.Errorf("%s %s does not exist any more", k.Noun, name)
	}

	want, _ := Edit(have, edit)
	p := k.params(have, want)
	if p == nil {
		return "", nil
	}
	maps.Copy(p, secrets)
	return k.send(ctx, api, "PUT", path, p)
}

// params returns the parameters of a PUT that changes have to want, nil without a change.
func (k Objects[T]) params(have, want T) Params {
	changes := Differences(have, want)
	if len(changes) == 0 {
		return nil
	}

	p := Params{}
	wanted := settings(want)
	var gone []string
	for _, c := range changes {
		if c.To == "" {
			gone = append(gone, c.Field)
			continue
		}
		p[c.Field] = c.To
	}

	for _, name := range slices.Concat(k.Whole, k.Always) {
		if wanted[name] != "" {
			p[name] = wanted[name]
		}
	}
	if len(gone) > 0 {
		p["delete"] = strings.Join(gone, ",")
	}
	if k.Digest && wanted["digest"] != "" {
		p["digest"] = wanted["digest"]
	}
	return p
}

// send makes a request that changes an object. It returns the UPID if the API has started a task, and else "".
func (k Objects[T]) send(ctx context.Context, api API, method, path string, p Params) (upid string, err error) {
	var reply json.RawMessage
	if err := api.Do(ctx, method, path, p, &reply); err != nil {
		return "", err
	}
	if json.Unmarshal(reply, &upid) != nil || !strings.HasPrefix(upid, "UPID:") {
		return "", nil // some requests return the new object
	}
	return upid, nil
}

// Edit calls edit on a copy of have, and returns the copy and its differences from have.
func Edit[T any](have T, edit func(*T)) (want T, changes []Difference) {
	readObject(settings(have), &want) // a deep copy, so that edit cannot change the maps and lists of have
	edit(&want)
	return want, Differences(have, want)
}
