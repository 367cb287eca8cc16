package op

import (
	"cmp"
	"context"
	"reflect"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// api returns the API of a node, or of a member with quorum if node is "".
func (o *Op) api(node string) (pve.API, error) {
	if node == "" && o.Member == "" {
		m, err := o.Cluster()
		if err != nil {
			return nil, err
		}
		o.Member = m.Node
	}
	return o.Nodes.API(cmp.Or(node, o.Member)), nil
}

// From calls f with the API of a node, or of a member with quorum if node is "".
func From[T any](o *Op, node string, f func(context.Context, pve.API) (T, error)) (T, error) {
	api, err := o.api(node)
	if err != nil {
		var none T
		return none, err
	}
	return f(o.Ctx, api)
}

// OfNode calls read with the API of a node and the name of the same node. So the request goes to the node that it is about.
func OfNode[T any](o *Op, node string, read func(context.Context, pve.API, string) (T, error)) (T, error) {
	return read(o.Ctx, o.Nodes.API(node), node)
}

// Call sends a request to a node, or to a member with quorum if node is "", and returns the reply.
func Call[T any](o *Op, node, method, path string, p pve.Params) (T, error) {
	return From(o, node, func(ctx context.Context, api pve.API) (reply T, err error) {
		err = api.Do(ctx, method, path, p, &reply)
		return reply, err
	})
}

// Read sends a GET request and returns the reply.
func Read[T any](o *Op, node, path string) (T, error) { return Call[T](o, node, "GET", path, nil) }

// Send sends a request that starts no task, and ignores the data of the reply.
func (o *Op) Send(node, method, path string, p pve.Params) error {
	api, err := o.api(node)
	if err != nil {
		return err
	}
	return api.Do(o.Ctx, method, path, p, nil)
}

// Tasks returns the object that starts tasks of Proxmox VE and waits for them.
func (e *Env) Tasks() operation.Tasks {
	return operation.Tasks{Nodes: e.Nodes, Clock: e.Clock, Limit: TaskLimit}
}

// Start sends a request that starts a task, and waits for the task.
func (o *Op) Start(node, method, path string, p pve.Params) error {
	return o.Tasks().Start(o.Ctx, node, method, path, p, o.Report)
}

// Write calls request with the API of a node. If request returns the UPID of a task, Write waits for that task.
func (o *Op) Write(node string, request func(context.Context, pve.API) (upid string, err error)) error {
	upid, err := From(o, node, request)
	if err != nil || upid == "" {
		return err
	}
	o.Report.Task(operation.NodeOf(upid), upid)
	return o.Tasks().Wait(o.Ctx, upid, o.Report)
}

// Resume returns the Resume function of a step. It waits for running tasks of these types, which an interrupted run may have left.
func (e *Env) Resume(types ...string) func(context.Context, operation.Reporter) error {
	return func(ctx context.Context, report operation.Reporter) error {
		return e.Tasks().Resume(ctx, e.Names(), report, types...)
	}
}

// AddOptional sets a parameter, unless value is the zero value of its type.
func AddOptional(p pve.Params, name string, value any) {
	if !reflect.ValueOf(value).IsZero() {
		p[name] = value
	}
}
