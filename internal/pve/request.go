package pve

import "context"

// Params are the parameters of a request: strings, whole numbers and truth values.
type Params map[string]any

// An API sends requests to Proxmox VE. A Client does so over HTTPS; another implementation runs pvesh on a node.
type API interface {
	// Do sends a request and decodes its data into out, which may be nil. method is that of HTTP, path as in pvesh:
	// /nodes/pve1/hosts. Only a GET may be sent more than once.
	Do(ctx context.Context, method, path string, params Params, out any) error
}

// Read sends a GET for path, and returns the data of the reply.
func Read[T any](ctx context.Context, api API, path string) (T, error) {
	var out T
	err := api.Do(ctx, "GET", path, nil, &out)
	return out, err
}

// Wire returns the parameters as they are sent: truth values as 1 and 0, which every method accepts.
func (p Params) Wire() map[string]any {
	out := map[string]any{}
	for k, v := range p {
		switch v {
		case true:
			v = 1
		case false:
			v = 0
		}
		out[k] = v
	}
	return out
}
