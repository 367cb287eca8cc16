package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// An apiSite has two nodes, and a ClusterWatch whose rounds the test runs. VM 100 is on pve1, and VM 101 on pve2.
type apiSite struct {
	t     *testing.T
	now   time.Time
	watch *ClusterWatch
	view  ClusterView // of the last scrape

	guestsOn   map[int]string
	offline    string
	noQuorum   bool
	tasks      []pve.Task
	logs       map[string]string // by UPID
	replicated []int             // the VMIDs with a job
	failures   map[string]error  // by a part of the path
	jobs       string            // the rows of /cluster/backup

	// These describe the clocks of the nodes.
	zone      *time.Location
	zoneName  string
	nodeAhead time.Duration
	boot      time.Time

	mu       sync.Mutex // a scrape reads the nodes at the same time
	requests []string
}

func newAPISite(t *testing.T) *apiSite {
	s := &apiSite{t: t, now: time.Unix(1_800_000_000, 0), guestsOn: map[int]string{100: "pve1", 101: "pve2"}}
	s.zone = time.FixedZone("", 3600)
	s.zoneName = "Europe/Berlin"
	s.boot = time.Unix(1_700_000_000, 0)
	s.logs = map[string]string{}
	s.failures = map[string]error{}
	s.watch = NewClusterWatch(s, func() time.Time { return s.now }, slog.New(slog.DiscardHandler))
	return s
}

func (s *apiSite) nodeTime() time.Time { return s.now.Round(0).Add(s.nodeAhead) }

// addTask adds a task that has taken a minute, and returns its UPID.
func (s *apiSite) addTask(node, kind, id, status string, endedAgo time.Duration, log string) string {
	end := s.nodeTime().Add(-endedAgo).Unix()
	upid := fmt.Sprintf("UPID:%s:%08X:00000001:%08X:%s:%s:root@pam:", node, len(s.tasks)+1, end-60, kind, id)
	s.tasks = append(s.tasks, pve.Task{UPID: upid, Node: node, EndTime: pve.Int{V: end, Known: true}, Status: pve.Text(status)})
	s.logs[upid] = log
	return upid
}

// pass lets time pass, with a scrape after each round.
func (s *apiSite) pass(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); s.now = s.now.Add(roundInterval) {
		for _, n := range s.watch.nodeWatches() {
			for _, step := range n.steps {
				step.run(s.t.Context())
			}
		}
		s.scrape()
	}
}

func (s *apiSite) scrape() {
	if s.noQuorum {
		s.view = s.watch.Skip()
		return
	}

	members, resources := s.lists()
	s.view = s.watch.Read(s.t.Context(), members, resources, nil)
}

func (s *apiSite) lists() (members pve.Members, resources []pve.Resource) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, name := range []string{"pve1", "pve2"} {
		members.Nodes = append(members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: name != s.offline, Known: true}})
		resources = append(resources, pve.Resource{Type: "node", Node: name, Uptime: pve.Int{V: s.nodeTime().Unix() - s.boot.Unix(), Known: true}})
	}
	for _, vmid := range slices.Sorted(maps.Keys(s.guestsOn)) {
		node := s.guestsOn[vmid]
		id := fmt.Sprint("qemu/", vmid)
		resources = append(resources, pve.Resource{ID: id, Type: "qemu", Node: node, Status: "running", VMID: pve.Int{V: int64(vmid), Known: true}})
	}
	return members, resources
}

// count returns the number of requests whose path has a part.
func (s *apiSite) count(part string) (n int) {
	for _, path := range s.requests {
		if strings.Contains(path, part) {
			n++
		}
	}
	return n
}

func (s *apiSite) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.requests = append(s.requests, path)
	for part, err := range s.failures {
		if strings.Contains(path, part) {
			return err
		}
	}
	return json.Unmarshal([]byte(s.answer(path)), out)
}

func (s *apiSite) answer(path string) string {
	path, query, _ := strings.Cut(path, "?")
	node, what := "", strings.TrimPrefix(path, "/cluster/")
	if rest, isOfNode := strings.CutPrefix(path, "/nodes/"); isOfNode {
		node, what, _ = strings.Cut(rest, "/")
	}

	var rows []string
	switch {
	case what == "tasks":
		for _, t := range s.tasks {
			if node == "" || t.Node == node {
				rows = append(rows, fmt.Sprintf(`{"upid":%q,"endtime":%d,"status":%q}`, t.UPID, t.EndTime.V, t.Status))
			}
		}
	case strings.HasSuffix(what, "/log"):
		for line := range strings.Lines(s.logs[strings.Split(what, "/")[1]]) {
			rows = append(rows, fmt.Sprintf(`{"t":%q}`, strings.TrimSpace(line)))
		}
		var start, limit int
		_, _ = fmt.Sscanf(query, "start=%d&limit=%d", &start, &limit) // without them, the test gets no lines
		rows = rows[start:min(start+limit, len(rows))]
	case what == "replication":
		for _, vmid := range s.replicated {
			if node == "" || s.guestsOn[vmid] == node {
				rows = append(rows, fmt.Sprintf(`{"id":"%d-0","guest":%[1]d,"last_sync":%d}`, vmid, s.now.Unix()))
			}
		}
	case what == "subscription":
		return `{"status":"active","level":"b"}`
	case what == "backup":
		rows = []string{s.jobs}
	case what == "time":
		now := s.nodeTime().In(s.zone)
		_, offset := now.Zone()
		return fmt.Sprintf(`{"time":%d,"localtime":%d,"timezone":%q}`, now.Unix(), now.Unix()+int64(offset), s.zoneName)
	case strings.HasSuffix(what, "/config"):
		return `{}`
	}
	return "[" + strings.Join(rows, ",") + "]"
}
