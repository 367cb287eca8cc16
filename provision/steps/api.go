package steps

import (
	"cmp"
	"context"
	"reflect"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// api returns the API of a node, or of a member with quorum if node is "".
func (o *Op) api(node string) (pve.API, error) {
	if node == "" && o.member == "" {
		m, err := o.cluster()
		if err != nil {
			return nil, err
		}
		o.member = m.Node
	}
	return o.Nodes.API(cmp.Or(node, o.member)), nil
}

// from calls a function with the API of a node.
func from[T any](o *Op, node string, f func(context.Context, pve.API) (T, error)) (T, error) {
	api, err := o.api(node)
	if err != nil {
		var none T
		return none, err
	}
	return f(o.ctx, api)
}

// ofNode calls a function that reads something of a node from its API.
func ofNode[T any](o *Op, node string, read func(context.Context, pve.API, string) (T, error)) (T, error) {
	return read(o.ctx, o.Nodes.API(node), node)
}

// call sends a request and returns the reply.
func call[T any](o *Op, node, method, path string, p pve.Params) (T, error) {
	return from(o, node, func(ctx context.Context, api pve.API) (reply T, err error) {
		err = api.Do(ctx, method, path, p, &reply)
		return reply, err
	})
}

// read sends a GET request and returns the reply.
func read[T any](o *Op, node, path string) (T, error) { return call[T](o, node, "GET", path, nil) }

// send sends a request that is complete when the reply arrives.
func (o *Op) send(node, method, path string, p pve.Params) error {
	api, err := o.api(node)
	if err != nil {
		return err
	}
	return api.Do(o.ctx, method, path, p, nil)
}

func (e *Env) tasks() engine.Tasks {
	return engine.Tasks{Nodes: e.Nodes, Clock: e.Clock, Limit: taskLimit}
}

// start sends a request that starts a task, and waits for the task.
func (o *Op) start(node, method, path string, p pve.Params) error {
	return o.tasks().Start(o.ctx, node, method, path, p, o.report)
}

// write calls a function that sends a request, and waits for the task of the request if it has started one.
func (o *Op) write(node string, request func(context.Context, pve.API) (upid string, err error)) error {
	upid, err := from(o, node, request)
	if err != nil || upid == "" {
		return err
	}
	o.report.Task(engine.NodeOf(upid), upid)
	return o.tasks().Wait(o.ctx, upid, o.report)
}

// resume returns a function that waits for tasks of some types from an interrupted run.
func (e *Env) resume(types ...string) func(context.Context, engine.Reporter) error {
	return func(ctx context.Context, report engine.Reporter) error {
		return e.tasks().Resume(ctx, e.names(), report, types...)
	}
}

func addOptional(p pve.Params, name string, value any) {
	if !reflect.ValueOf(value).IsZero() {
		p[name] = value
	}
}
