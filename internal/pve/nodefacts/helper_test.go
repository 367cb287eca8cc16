package nodefacts_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/nodefacts"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// A memoryStore is a state directory.
type memoryStore struct {
	mu        sync.Mutex
	data      []byte
	later     []byte // replaces data, unless the exporter is killed
	note      []byte
	saves     int // of data
	isMissing bool
	err       error
}

func (s *memoryStore) IsLasting() bool { return !s.isMissing }

func (s *memoryStore) Load() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.later != nil {
		return s.later
	}
	return s.data
}

func (s *memoryStore) Save(data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.data = data
		s.later = nil
		s.saves++
	}
	return s.err
}

func (s *memoryStore) SaveLater(data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.later = data
	}
}

func (s *memoryStore) LoadNote() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.note
}

func (s *memoryStore) SaveNote(data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.note = data
	}
	return s.err
}

// afterKill returns what is on the disk now.
func (s *memoryStore) afterKill() *memoryStore {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &memoryStore{data: s.data, note: s.note}
}

type lockedBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

// lines returns the lines that have a text, without their time and level.
func (b *lockedBuffer) lines(with string) (all []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for line := range strings.Lines(b.text.String()) {
		if strings.Contains(line, with) {
			all = append(all, strings.TrimSpace(line[strings.Index(line, "msg="):]))
		}
	}
	return all
}

// A site is an exporter that asks pve2 of a simulated cluster, through pve1. The test decides what its scrapes see of that node.
type site struct {
	*nodefacts.Cluster
	t     *testing.T
	sim   *pvesim.Cluster
	token string
	api   nodefacts.API
	store *memoryStore
	now   time.Time
	node  nodefacts.Node
	log   lockedBuffer // at the level debug

	guests nodefacts.GuestRequests // can be nil
}

func newSite(t *testing.T, options pvesim.Options) *site {
	t.Helper()
	sim, err := pvesim.New(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sim.Close)

	sim.AddUser("monitor@pve", "")
	if err := sim.Grant("/", "monitor@pve", "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	token, err := sim.AddToken("monitor@pve", "quorate", false)
	if err != nil {
		t.Fatal(err)
	}

	s := &site{t: t, sim: sim, token: token, store: &memoryStore{}, now: time.Unix(1_800_000_000, 0)}
	s.api = s.client(1)
	s.node = nodefacts.Node{Name: "pve2", Online: true, Uptime: 86400, Storages: map[string]bool{"lvmthin": true}}
	s.restart()
	return s
}

// client returns a client for the URL of a node.
func (s *site) client(node int) *pve.Client {
	id, secret, _ := strings.Cut(s.token, "=")
	auth := pve.Auth{TokenID: id, TokenSecret: pve.NewSecret(secret)}
	client, err := pve.New(pve.Config{Endpoints: []string{s.sim.Node(node).Addr()}, Auth: auth, TLS: pve.TLSConfig{Insecure: true}})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = client.Close() })
	return client
}

// restart replaces the exporter by one that has only the content of the store.
func (s *site) restart() {
	s.t.Helper()
	s.Cluster = nodefacts.NewCluster(s.api, true, func() time.Time { return s.now }, slog.New(slog.NewTextHandler(&s.log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	if s.guests != nil {
		s.AddGuestRequests(s.guests)
	}
	if err := s.Keep(s.store); err != nil {
		s.t.Fatal(err)
	}
}

// scrape lets a time pass, and plays the round of a scrape.
func (s *site) scrape(after time.Duration) {
	s.now = s.now.Add(after)
	if !s.node.Silent {
		s.node.Uptime += int64(after.Seconds())
	}
	s.Observe([]nodefacts.Node{s.node})
	s.Round(s.t.Context())
}

// play scrapes each minute for a time.
func (s *site) play(d time.Duration) {
	for range d / time.Minute {
		s.scrape(time.Minute)
	}
}

// requests returns how often pve2 was asked for a path.
func (s *site) requests(path string) (n int) {
	for _, call := range s.sim.Calls() {
		if call.Path == "/nodes/pve2/"+path {
			n++
		}
	}
	return n
}

// source returns "up", "down" or "absent".
func (s *site) source(lane nodefacts.Lane) string {
	for _, read := range s.Statuses(func() bool { return false }) {
		switch status := read(); {
		case status.Name != string(lane) || !status.Configured:
		case status.Up:
			return "up"
		default:
			return "down"
		}
	}
	return "absent"
}

// run runs a command on pve2, and lets it end.
func (s *site) run(command string) {
	s.t.Helper()
	if exit, _, stderr := s.sim.RunCommand(2, command, ""); exit != 0 {
		s.t.Fatalf("%s: %s", command, stderr)
	}
	s.sim.Advance(2 * time.Second)
}

func want[T comparable](t *testing.T, what string, got, wanted T) {
	t.Helper()
	if got != wanted {
		t.Errorf("%s: %v, want %v", what, got, wanted)
	}
}
