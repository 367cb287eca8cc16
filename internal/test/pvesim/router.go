package pvesim

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
)

// call is a request. Its function runs when it has passed all checks.
type call struct {
	c      *Cluster
	n      *node // answers it: the node in the path, or the one that received the request
	m      *Method
	params map[string]string
	id     identity
	more   obj // keys of the answer beside "data"
}

func (q *call) str(name string) string { return q.params[name] }
func (q *call) has(name string) bool   { _, ok := q.params[name]; return ok }
func (q *call) flag(name string) bool  { return truth(q.params[name]) }

func (q *call) num(name string, d int) int { return numberOr(q.params[name], d) }

// view is pmxcfs as the answering node sees it; own is the one that it writes to.
func (q *call) view() *cfs { return q.n.view() }
func (q *call) own() *cfs  { return q.n.own() }

// answer takes one request through all layers.
func (n *node) answer(req *http.Request, body string) (r reply) {
	c := n.c
	c.mu.Lock()
	defer c.mu.Unlock()
	path, query := strings.TrimPrefix(req.URL.Path, "/api2/json"), req.URL.RawQuery
	q, rule := &call{c: c, n: n}, c.matchRequest(n, req.Method, path)
	if rule != nil && rule.early() {
		r = rule.reply()
	} else {
		var data any
		refused := try(func() { data = q.run(req, path, body) })
		r = q.reply(data, refused)
		rule.change(&r)
	}

	number := countOnConnection(req)
	record := Call{Node: n.id, Method: req.Method, Path: path, Query: query, Status: r.status, Identity: q.id.name()}
	record.IsForwarded = q.n != n
	record.IsNewConnection = number == 1
	if q.m != nil {
		record.Route = q.m.Path
	}
	c.record(record)

	r.closes = c.opt.RealConnections && (record.PassesDaemon() || number >= requestsPerConnection)
	if c.countRequest() {
		r.fault = &Rule{LoseReply: true}
	}
	return r
}

// run checks a request in the order of the real server, and plays it.
func (q *call) run(req *http.Request, path, body string) any {
	m, vars := q.c.schema.find(req.Method, path)
	q.m = m
	unauthorizedIf(q.n.locked, "Authentication failed!") // its users are being replaced
	if m == nil || m.Perm != "world" {
		q.id = q.c.authenticate(q.own(), req)
	}
	refuseIf(m == nil, 501, "Method '%s %s' not implemented", req.Method, path)
	q.params = readParams(req, body, vars)
	refuseIf(q.c.hiccup(req.Method), 500, "partial read")
	q.route(vars["node"])
	refuseIf(m.NoToken && q.id.token != "", 403, "Permission check failed (it needs a ticket)")
	q.permit()
	q.checkParams()
	q.checkLimits()
	q.needWorker()
	return m.handle(q)
}

// checkParams refuses parameters that the schema does not allow. Since 9.3, those of a storage depend on its type, which an update
// does not have to name.
func (q *call) checkParams() {
	if q.m.Path == "/storage/{storage}" && q.m.OneOf != nil && !q.has("type") {
		s := q.view().find(storages, q.str("storage"))
		refuseIf(s == nil, 500, "storage '%s' does not exist", q.str("storage"))
		q.params["type"] = s.kind
	}
	q.c.schema.check(q.m, q.params)
}

// readParams joins the parameters of query, body and path.
func readParams(req *http.Request, body string, vars map[string]string) map[string]string {
	params, form := map[string]string{}, must(url.ParseQuery(req.URL.RawQuery))
	if strings.HasPrefix(req.Header.Get("Content-Type"), "application/json") && strings.TrimSpace(body) != "" {
		readJSON(body, params)
	} else {
		maps.Copy(form, must(url.ParseQuery(body)))
	}
	for k, v := range form {
		params[k] = strings.Join(v, "\x00")
	}
	for k, v := range vars {
		invalidIf(params[k] != "" && params[k] != v, k, "the path has another value")
		params[k] = v
	}
	return params
}

// readJSON reads the object of a body. All parameters are text; a list is joined.
func readJSON(body string, params map[string]string) {
	values := map[string]any{}
	d := json.NewDecoder(strings.NewReader(body))
	d.UseNumber()
	err := d.Decode(&values)
	refuseIf(errors.As(err, new(*json.UnmarshalTypeError)), 500, "the body is not a JSON object")
	if err != nil {
		params[body] = "" // read as a form, broken JSON is one strange parameter
	}
	for k, v := range values {
		switch v := v.(type) {
		case nil:
		case bool:
			params[k] = fmt.Sprint(bit(v))
		case []any:
			params[k] = strings.Trim(strings.ReplaceAll(fmt.Sprint(v), " ", "\x00"), "[]")
		default:
			_, isObject := v.(map[string]any)
			invalidIf(isObject, k, "not a text")
			params[k] = fmt.Sprint(v)
		}
	}
}

// route finds the node that answers. If pveproxy cannot reach it, the request is refused.
func (q *call) route(name string) {
	via := q.n
	if !q.m.Node || name == "localhost" || name == via.name {
		return
	}
	unreachable := func(status int, reason string, after int) {
		panic(&refusal{status: status, text: reason, noBody: true, after: after})
	}
	target := via.mate(name)
	switch {
	case target == nil && via.resolves(name), target != nil && target.oldCert != nil && !target.showsNewCert():
		unreachable(596, "certificate verify failed", 0)
	case target == nil:
		refuse(500, "hostname lookup '%s' failed", name)
	case target.up && (target.unplugged || target.disconnected):
		unreachable(595, "No route to host", 3)
	case !target.running():
		unreachable(595, "Connection refused", 0)
	case target.group != via.group:
		unreachable(596, "Connection timed out", 30)
	}
	q.n = target
}

// reply makes the answer of a result or a refusal.
func (q *call) reply(data any, refused *refusal) reply {
	if refused == nil {
		return reply{status: 200, body: encode(with(obj{"data": q.c.answerOf(data)}, q.more))}
	}
	r := reply{status: refused.status, after: refused.after}
	r.reason, _, _ = strings.Cut(refused.text, "\n")
	if !refused.noBody {
		o := obj{"data": nil, "message": refused.text + "\n"}
		if refused.errors != nil {
			o["errors"] = refused.errors
		}
		r.body = encode(o)
	}
	return r
}

// handler answers a call. The cluster is locked.
type handler func(*call) any

// playedCalls are the functions of all calls, by "METHOD /path".
func playedCalls() map[string]handler {
	all := map[string]handler{}
	for _, part := range []map[string]handler{
		accessCalls(), clusterCalls(), taskCalls(), haCalls(), nodeCalls(), guestCalls(), storageCalls(), cephCalls(), networkCalls(),
		serviceCalls(), headroomCalls(), agentCalls(),
	} {
		maps.Copy(all, part)
	}
	for _, t := range collections() {
		maps.Copy(all, t.calls())
	}
	return all
}
