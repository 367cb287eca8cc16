package pvesim_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The simulator answers recorded requests with the status of the real Proxmox VE, and names the same parameters as wrong.
// Calls that it does not play are left out: the program does not send them.
func TestRecordedRequestsAreAnsweredAsByProxmoxVE(t *testing.T) {
	testkit.Slow(t)
	own := []string{"testdata/refusals"}
	for _, name := range []string{"write-transcripts", "write-transcripts-2", "recorded-8.4"} {
		own = append(own, testkit.Recordings(t, "proxmox/"+name))
	}
	testkit.Recorded(t, "requests", own, func(t *testing.T, dir string) {
		compared := 0
		for _, h := range readHistories(t, dir) {
			t.Run(strings.Join(h.files, "+"), func(t *testing.T) {
				for _, r := range h.requests {
					difference, sent := h.compare(t, r)
					if sent {
						compared++
					}
					if difference != "" {
						t.Errorf("request %d %s, %s %s: %s", r.N, r.Step, r.Method, r.Path, difference)
					}
				}
			})
		}
		if compared == 0 {
			t.Error("no file has a request that the program sends")
		}
	})
}

// known are the differences between the simulator and the recorded clusters: text is in the name of the step or in the real reason.
var known = []struct{ method, path, text, why string }{
	{"", "/qemu/110", "", "other recordings created this VM"},
	{"GET", "/nodes/pve1/qemu/100/config", "does not exist", "other recordings had moved this VM"},
	{"", "/storage", "storage: cleanup", "requests in another file had created this storage"},
	{"", "/storage", "50-storage-recreate", "requests in another file had deleted this storage"},
	{"", "/storage", "storage: PUT rbd content=backup", "requests in another file had created this storage again"},
	{"DELETE", "/qemu/102", "90-delete-vm", "a command on the node had moved this VM"},
	{"POST", "/storage", "is not online", "the simulator does not look for file servers"},
	{"PUT", "/network", "you need ifupdown2", "their nodes had no ifupdown2; those of supported releases have it"},
	{"POST", "/cluster/backup", "cron schedule", "their nodes had a substitute for the parser of schedules"},
	{"POST", "/cluster/config/join", "No ticket", "the recorder had no ticket, because the join before hung"},
	{"DELETE", "/qemu/101", "is running", "their guests had no system that shuts down"},
	{"POST", "/ceph/mon/pve3", "mon again", "the program does not send the request that had removed this monitor"},
	{"POST", "/ceph/mon/pve2", "", "the request before had failed on their node"},
	{"GET", "", "got timeout", "another program kept their monitors busy"},
	{"GET", "", "partial read", "happens at random"},
}

// request is a recorded request with its answer.
type request struct {
	N                                       int
	Step, Via, Auth, Method, Path, Encoding string
	Params                                  any
	Raw                                     *string `json:"raw_body"`
	At                                      float64 // Unix time
	Status                                  int     `json:"http_status"`
	Reason                                  string
	Body                                    any

	// The recordings of 8.4 have other names.
	Node    string
	Request any
	Status8 int    `json:"status"`
	Clock   string `json:"t"`
}

// history has the requests to one cluster in order.
type history struct {
	files    []string
	requests []request
	version  pvesim.Version
	*cluster
	tasks  map[string]string // our task for each recorded one
	joined float64           // when a node last joined
	offset float64           // from the recorded time to that of the simulator
}

// readHistories reads all files below dir. Those of the same second cluster continue each other.
func readHistories(t *testing.T, dir string) (all []*history) {
	t.Helper()
	for _, name := range testkit.Find(t, dir, "*.jsonl", "*.jsonl.gz", "*/*.jsonl", "*/*.jsonl.gz") {
		h := &history{files: []string{name}, requests: readRequests(t, filepath.Join(dir, name)), tasks: map[string]string{}}
		if len(h.requests) == 0 {
			continue // samples of something else
		}
		h.version = pvesim.V92
		if slices.ContainsFunc(h.requests, func(r request) bool {
			return r.Node != "" || r.Path == "/version" && strings.Contains(fmt.Sprint(r.Body), "version:8.")
		}) {
			h.version = pvesim.V84
		}
		all = append(all, h)
	}
	slices.SortStableFunc(all, func(a, b *history) int { return cmp.Compare(a.requests[0].At, b.requests[0].At) })
	var joined []*history
	for _, h := range all {
		if n := len(joined); n > 0 && h.second() && joined[n-1].second() && !h.unconfigured() && h.version == joined[n-1].version && h.requests[0].At > 0 {
			last := joined[n-1]
			last.files, last.requests = append(last.files, h.files...), append(last.requests, h.requests...)
			slices.SortStableFunc(last.requests, func(a, b request) int { return cmp.Compare(a.At, b.At) })
			continue
		}
		joined = append(joined, h)
	}
	return joined
}

func readRequests(t *testing.T, path string) (all []request) {
	t.Helper()
	text, err := os.ReadFile(path)
	var values io.Reader = bytes.NewReader(text)
	if err == nil && strings.HasSuffix(path, ".gz") {
		values, err = gzip.NewReader(values)
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines, n := json.NewDecoder(values), 1; ; n++ {
		var r request
		switch err := lines.Decode(&r); {
		case errors.Is(err, io.EOF):
			return all
		case errors.As(err, new(*json.UnmarshalTypeError)), err == nil && r.Method == "":
			continue // a sample or a command
		case err != nil:
			t.Fatalf("%s, line %d: %v", path, n, err)
		}
		if r.Node != "" {
			host, _, _ := strings.Cut(r.Node, ":")
			r.N, r.Via, r.Status, r.Params, r.Encoding, r.Auth = n, "pve"+strings.TrimPrefix(host, "10.88.0."), r.Status8, r.Request, "form", "ticket root@pam"
			if at, err := time.Parse(time.DateTime, "2026-12-17 "+r.Clock); err == nil {
				r.At = float64(at.Unix())
			}
		}
		r.Path = strings.TrimPrefix(r.Path, "/api2/json")
		all = append(all, r)
	}
}

// compare sends a request and returns how the answer differs. sent is false if the program does not send such calls.
func (h *history) compare(t *testing.T, r request) (difference string, sent bool) {
	t.Helper()
	path, _, _ := strings.Cut(r.Path, "?")
	if m, _ := pvesim.FindMethod(h.version, r.Method, path); m == nil {
		return "", false
	}
	if i := strings.Index(r.Path, "UPID:"); i >= 0 { // the task that the same request started here
		upid, rest, _ := strings.Cut(r.Path[i:], "/")
		own, ok := h.tasks[strings.ReplaceAll(upid, "%3A", ":")]
		if !ok {
			return "", false
		}
		r.Path = r.Path[:i] + own + "/" + rest
	}
	if (r.Method == "GET" || r.Path == "/access/ticket") && r.At > 0 && r.At-h.joined < 45 {
		return "", false // during a join the answers change by the second
	}
	if strings.HasPrefix(r.Path, "/cluster/config") && r.Method == "POST" {
		h.joined = r.At
	}
	h.enter(t, r)
	via, err := strconv.Atoi(strings.TrimPrefix(r.Via, "pve"))
	if err != nil {
		t.Fatal(err)
	}
	got := h.request(t, via, r)
	if got.Status == 0 && r.Status != 0 { // a change of the network cut the node off, until its dead-man switch restored the old one
		h.sim.RunCommand(via, "cp --preserve /etc/network/interfaces.kept /etc/network/interfaces", "")
		h.sim.RunCommand(via, "ifreload -a", "")
		got = h.request(t, via, r)
	}
	if real, ours := upid(r.Body), upid(got.Body); real != "" && ours != "" {
		if h.tasks[real] = ours; !strings.HasSuffix(r.Path, "/network") { // else the node may be cut off when it has ended
			h.finish(ours)
		}
	}
	if got.Status == 501 && r.Status != 501 {
		return "", false // the program does not send these parameters
	}
	if got.Status != r.Status {
		difference = fmt.Sprintf("status %d %s, want %d %s", got.Status, got.Reason, r.Status, r.Reason)
	} else if ours, real := wrongParameters(got.Body), wrongParameters(r.Body); !slices.Equal(ours, real) {
		difference = fmt.Sprintf("errors of %q, want %q", ours, real)
	}
	for _, k := range known {
		if (k.method == "" || k.method == r.Method) && strings.Contains(r.Path, k.path) && strings.Contains(r.Step+"\n"+r.Reason, k.text) {
			return "", true
		}
	}
	return difference, true
}

// wrongParameters are those that a refusal names.
func wrongParameters(body any) []string {
	answer, _ := body.(map[string]any)
	wrong, _ := answer["errors"].(map[string]any)
	return slices.Sorted(maps.Keys(wrong))
}

// upid is the task in an answer, "" if there is none.
func upid(body any) string {
	answer, _ := body.(map[string]any)
	if id, _ := answer["data"].(string); strings.HasPrefix(id, "UPID:") {
		return id
	}
	return ""
}
