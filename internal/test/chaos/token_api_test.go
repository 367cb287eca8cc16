package chaos

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A tokenAPI serves the model over HTTP, for an exporter with only a token. It adds what only such an exporter can see of the real API:
// the short and old lists of tasks, and the old status of a lost storage.
type tokenAPI struct {
	mu    sync.RWMutex // the exporter reads in the background while the world steps
	world *world
	week  *week // nil unless the world is that of a site

	broadcast     map[*node][]object // the last list of tasks that each node has sent to the others
	storageSeenAt time.Duration      // the last time at which the shared storage worked

	// fault returns the error of a request, or nil if the model answers it. It can be nil.
	fault       func(via *node, path string) error
	tokenExpiry time.Time // zero if it never expires
	scrubs      bool      // at any time of the week

	systemctlTime time.Duration // that a request for the state of a service takes

	// amend returns an answer of the model with changes. It can be nil.
	amend func(path string, answer any) any
	// onRequest gets the path of each request, with its query. It can be nil.
	onRequest func(target string)
	// addLoad changes the resources of a site. It can be nil.
	addLoad func([]pve.Resource)

	requests sync.WaitGroup
}

func newTokenAPI(w *world, k *week) *tokenAPI {
	a := &tokenAPI{world: w, week: k, broadcast: map[*node][]object{}}
	for _, g := range w.guests {
		if g.running && !slices.ContainsFunc(g.node.tasks, func(t task) bool { return t.vmid == g.vmid }) {
			g.node.tasks = append(g.node.tasks, task{kind: g.taskPrefix() + "start", status: "OK", vmid: g.vmid, start: g.startedAt, end: g.startedAt + tick})
		}
	}
	return a
}

// step calls a function that changes the world, and follows the change.
func (a *tokenAPI) step(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()

	w := a.world
	if !w.has(storageAway) {
		a.storageSeenAt = w.now
	}

	for _, n := range w.nodes {
		isScraped := w.now%usualInterval == 0
		if n.reachable() && n.serves(unitPmxcfs) && (isScraped || n.planned) {
			a.broadcast[n] = recentTaskRows(viewpoint{w, n})
		}
	}
}

// dial connects to the node whose name is the host of address. Each connection carries one request.
func (a *tokenAPI) dial(_ context.Context, _, address string) (net.Conn, error) {
	a.mu.RLock()
	defer a.mu.RUnlock()

	name, _, _ := strings.Cut(address, ":")
	n := a.world.nodeNamed(name)
	switch {
	case !n.on || !reaches(nil, n):
		return nil, &net.OpError{Op: "dial", Err: syscall.EHOSTUNREACH}
	case !n.proxyAnswers():
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}

	client, server := net.Pipe()
	a.requests.Go(func() { a.serve(server, n) })
	return client, nil
}

// errHangs stands for a request that gets no answer.
var errHangs = errors.New("the request hangs")

// errAnswerLost stands for a request whose connection breaks before the answer.
var errAnswerLost = errors.New("connection reset by peer")

func (a *tokenAPI) serve(conn net.Conn, n *node) {
	defer conn.Close()

	// A client that has given up during its dial keeps the connection. pveproxy closes an idle one too.
	idle := time.AfterFunc(5*time.Second, func() { _ = conn.Close() })
	request, err := http.ReadRequest(bufio.NewReader(conn))
	idle.Stop()
	if err != nil {
		return
	}

	request.URL.Path = strings.TrimPrefix(request.URL.Path, "/api2/json")
	a.mu.RLock()
	data, err := a.answer(viewpoint{a.world, n}, request.URL)
	if a.amend != nil && err == nil {
		data = a.amend(request.URL.Path, data)
	}
	body, _ := json.Marshal(object{"data": data}) // the model has only plain values
	delay := a.delayOf(request.URL.Path)
	a.mu.RUnlock()
	time.Sleep(delay)

	response := http.Response{ProtoMajor: 1, ProtoMinor: 1, StatusCode: http.StatusOK, Close: true}
	refused, isRefused := errors.AsType[*pve.Error](err)
	switch {
	case isRefused:
		response.StatusCode = refused.Status
		response.Status = refused.Text
	case errors.Is(err, errAnswerLost):
		return
	case err != nil:
		_, _ = io.Copy(io.Discard, conn) // until the client gives up
		return
	case data == nil:
		response.StatusCode = http.StatusNotImplemented
	}

	response.ContentLength = int64(len(body))
	response.Body = io.NopCloser(bytes.NewReader(body))
	_ = response.Write(conn) // the client can have given up
}

func (a *tokenAPI) answer(v viewpoint, u *url.URL) (any, error) {
	if a.onRequest != nil {
		a.onRequest(u.RequestURI())
	}
	if a.fault != nil {
		if err := a.fault(v.self, u.Path); err != nil {
			return nil, err
		}
	}

	if rest, isOfNode := strings.CutPrefix(u.Path, "/nodes/"); isOfNode {
		name, what, _ := strings.Cut(rest, "/")
		n := v.nodeNamed(name)
		if what == "rrddata" { // each node has the histories of all
			return a.historyRows(n), nil
		}
		if !n.proxyAnswers() || !reaches(v.self, n) {
			return nil, refusal(595, "Connection refused")
		}
		return a.nodeAnswer(viewpoint{v.world, n}, what, u.Query())
	}

	needsRoot := u.Path == "/cluster/status" || u.Path == "/cluster/config/qdevice"
	if needsRoot && !v.self.apiAnswers() {
		return nil, refusal(595, "Connection refused")
	}

	if a.week != nil {
		if answer, isKnown, err := a.week.forecastAnswer(u.Path); isKnown {
			return answer, err
		}
	}

	switch u.Path {
	case "/access/permissions":
		return object{"/": object{"Sys.Audit": 1, "VM.Audit": 1, "Datastore.Audit": 1}}, nil
	case "/access/users/monitor@pve":
		return object{"tokens": object{"quorate": object{"expire": max(a.tokenExpiry.Unix(), 0)}}}, nil
	case "/access/acl", "/cluster/replication":
		return []object{}, nil
	case "/cluster/backup-info/not-backed-up":
		return a.rowsWithoutJob(), nil
	case "/cluster/backup":
		return a.backupJobs(), nil
	case "/cluster/resources":
		rows, err := a.resources(v)
		onlyNodes := u.Query().Get("type") == "node"
		return slices.DeleteFunc(rows, func(row object) bool { return onlyNodes && row["type"] != "node" }), err
	case "/cluster/tasks":
		rows := []object{}
		for _, n := range v.members() {
			rows = append(rows, a.broadcast[n]...)
		}
		return rows, nil
	case "/cluster/config/qdevice":
		if v.self.hangs(unitQDevice) {
			return nil, errHangs
		}
		if v.self.lacks(unitQDevice) { // its socket is gone
			return object{}, nil
		}
	case "/cluster/status", "/cluster/config/nodes":
		if v.standalone() {
			return standaloneAnswer(v.self, u.Path), nil
		}
	}
	return v.clusterAnswer(u)
}

func standaloneAnswer(n *node, path string) []object {
	if path == "/cluster/status" {
		return []object{{"type": "node", "id": "node/" + n.name, "name": n.name, "nodeid": 0, "online": 1, "local": 1}}
	}
	return []object{}
}

func (a *tokenAPI) resources(v viewpoint) (_ []object, err error) {
	all := v.resources()
	if a.week != nil {
		if all, err = (siteAPI{exporterAPI{viewpoint: v}, a.week}).Resources(context.Background()); err != nil {
			return nil, refusal(595, err.Error())
		}
	}
	if a.addLoad != nil {
		a.addLoad(all)
	}

	var rows []object
	for _, r := range all {
		if r.Type == "node" && r.Status == "offline" {
			r.Uptime = pve.Int{}
			r.Mem = pve.Int{}
			r.CPU = pve.Float{}
		}
		isRepeated := v.has(storageAway) && v.now-a.storageSeenAt <= statusLasts
		if r.PluginType == "nfs" && isRepeated && v.hasStatus(v.nodeNamed(r.Node)) {
			r.Status = "available"
		}

		row := resourceRow(r)
		row["template"] = r.Template.V
		if r.Tags != "" {
			row["tags"] = r.Tags
		}
		if r.Pool != "" {
			row["pool"] = r.Pool
		}
		if a.addLoad != nil && r.CPU.Known {
			row["cpu"] = r.CPU.V
		}
		if r.NetIn.Known {
			row["netin"], row["netout"] = r.NetIn.V, r.NetOut.V
			row["diskread"], row["diskwrite"] = r.DiskRead.V, r.DiskWrite.V
		}
		if r.MaxCPU.Known {
			row["maxcpu"] = r.MaxCPU.V
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (a *tokenAPI) backupJobs() []object {
	rows := []object{}
	if a.week == nil {
		return rows
	}

	for _, job := range a.week.site.Jobs {
		row := object{"id": job.ID, "schedule": job.Schedule, "storage": job.Storage, "all": job.VMIDs == nil}
		if job.VMIDs != nil {
			row["vmid"] = joinNumbers(job.VMIDs, ",")
		} else {
			row["exclude"] = strconv.Itoa(newVMID)
		}
		rows = append(rows, row)
	}
	return rows
}

func (a *tokenAPI) nodeAnswer(v viewpoint, what string, query url.Values) (any, error) {
	if answer, err := a.factAnswer(v, what); answer != nil || err != nil {
		return answer, err
	}

	if answer, err := v.agentAnswer(what); answer != nil || err != nil {
		return answer, err
	}

	isOfCeph := strings.HasPrefix(what, "ceph/")
	listsGuests := what == pve.KindVM || what == pve.KindContainer
	switch {
	case (isOfCeph || listsGuests) && !v.self.apiAnswers():
		return nil, refusal(595, "Connection refused")
	case isOfCeph:
		return wholeCephAnswer(v, what)
	case listsGuests:
		return processRows(v, what), nil
	case what == "certificates/info":
		return a.certificateRows(v.self), nil
	case what == "subscription":
		return object{"status": "notfound"}, nil
	case strings.HasPrefix(what, "tasks/"):
		start, _ := strconv.Atoi(query.Get("start")) // 0 without it
		return logRows(v.taskLog(what), start), nil
	case what == "tasks":
		since, _ := strconv.ParseInt(query.Get("since"), 10, 64) // 0 without it
		return slices.DeleteFunc(v.taskRows(""), func(row object) bool {
			return row["starttime"].(int64) < since || query.Has("typefilter") && row["type"] != query.Get("typefilter")
		}), nil
	}

	for _, g := range v.ownGuests() {
		if a.week != nil && what == g.id()+"/config" {
			return a.week.configAnswer(g, query), nil
		}
	}
	if answer, err := a.offerAnswer(v.self, what); answer != nil || err != nil {
		return answer, err
	}
	return v.nodeAnswer(what, query)
}

// logRows returns the lines of a task log, without the first start lines.
func logRows(log string, start int) []object {
	rows := []object{}
	for line := range strings.Lines(log) {
		rows = append(rows, object{"t": strings.TrimSuffix(line, "\n")})
	}
	return rows[min(start, len(rows)):]
}

// processRows returns the guests of one kind as their node lists them. It looks at the processes, and does not need pvestatd.
func processRows(v viewpoint, kind string) []object {
	rows := []object{}
	for _, g := range where(v.ownGuests(), func(g *guest) bool { return g.kind == kind }) {
		row := object{"vmid": g.vmid, "name": g.name, "status": "stopped"}
		if g.running {
			row["status"] = "running"
		}
		rows = append(rows, row)
	}
	return rows
}

// wholeCephAnswer adds the maps and lists that `quorate status` does not read.
func wholeCephAnswer(v viewpoint, what string) (any, error) {
	answer, err := v.cephAnswer(what)
	if err != nil {
		return nil, err
	}

	c := v.ceph
	maps := c.monPart()
	switch {
	case what == "ceph/status":
		var mons, standbys []object
		for _, m := range maps.MonMap.Mons {
			mons = append(mons, object{"rank": m.Rank, "name": m.Name})
		}
		for _, m := range maps.MgrMap.Standbys {
			standbys = append(standbys, object{"name": m.Name})
		}

		status := answer.(object)
		status["osdmap"].(object)["epoch"] = crc32.ChecksumIEEE(fmt.Append(nil, *maps.OSDMap)) // it changes with the map
		status["quorum"] = maps.Status.Quorum
		status["monmap"] = object{"mons": mons}
		status["mgrmap"] = object{"available": c.mgr.up, "active_name": maps.MgrMap.Active, "standbys": append([]object{}, standbys...)}
	case what == "ceph/crush":
		return v.crushText(), nil
	case !c.mgrRuns:
		return nil, refusal(http.StatusInternalServerError, "got timeout")
	case what == "ceph/osd":
		answer.(object)["flags"] = strings.Join(append(maps.OSDMap.Flags, "sortbitwise"), ",")
	case what == "ceph/pool":
		return []object{{
			"pool": 1, "pool_name": "rbd", "type": "replicated", "size": poolSize, "min_size": poolMinSize, "pg_num": pgCount,
			"crush_rule_name": "replicated_rule",
		}}, nil
	}
	return answer, nil
}
