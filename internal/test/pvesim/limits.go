package pvesim

import (
	"maps"
	"net/http"
)

// Change is a request that changes something, as Options.Refuse gets it.
type Change struct {
	Call   string // method and path of the schema: "POST /nodes/{node}/ceph/init"
	Node   int    // that carries it out
	Params map[string]string
}

// checkLimits lets Options.Refuse refuse the call.
func (q *call) checkLimits() {
	if q.c.opt.Refuse == nil || q.m.Verb == http.MethodGet {
		return
	}
	err := q.c.opt.Refuse(Change{Call: q.m.Verb + " " + q.m.Path, Node: q.n.id, Params: maps.Clone(q.params)})
	refuseIf(err != nil, 500, "%v", err)
}
