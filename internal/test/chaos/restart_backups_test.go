package chaos

import (
	"context"
	"encoding/json"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/test/pbssim"
)

func storedBackupCases() []restartCase {
	return []restartCase{{
		name: "a backup is missing, and another is corrupt", needsState: true, alerts: []string{"GuestBackupMissing", "GuestBackupCorrupt"},
		before: (*restartRun).addBackupServer,
		begin: func(r *restartRun) {
			r.saveToServer(r.plainGuest(), pbssim.Running)
			r.saveToServer(r.haGuest(), pbssim.Failed)
		},
		repair: func(r *restartRun) {
			r.saveToServer(r.plainGuest(), pbssim.Unverified)
			r.saveToServer(r.haGuest(), pbssim.Unverified)
		},
	}}
}

// A backupServer is the Proxmox Backup Server behind the storage to which endBackup saves. It also answers for the configuration of that
// storage, and has the tasks that an exporter on a node reads from the other nodes.
type backupServer struct {
	*pbssim.Server
	pipe  *pbssim.Pipe
	token pbs.Token

	mu     sync.Mutex
	starts map[string]time.Time // by guest
}

const backupStorage = "nas"

func (r *restartRun) addBackupServer() {
	s := &backupServer{pipe: pbssim.NewPipe(), starts: map[string]time.Time{}}
	s.Server = pbssim.New(pbssim.V3, s.pipe)
	r.t.Cleanup(s.Close)
	s.AddNamespace("store1", "")

	var err error
	if s.token, err = pbs.ParseToken(s.AddToken(pbs.TokenID("lab"), "/datastore", "DatastoreAudit")); err != nil {
		r.t.Fatal(err)
	}
	r.backupServer = s
}

// saveToServer ends a task with OK, whatever the state of its backup is.
func (r *restartRun) saveToServer(g *guest, state pbssim.State) {
	r.endBackup(g, "OK")

	s, now := r.backupServer, r.origin.Add(r.now)
	s.Add(pbssim.Group{Datastore: "store1", Type: "vm", ID: strconv.Itoa(g.vmid)}, pbssim.Snapshot{Time: now, State: state})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.starts[pve.GuestID{Kind: g.kind, VMID: g.vmid}.Label()] = now.Truncate(time.Second)
}

func (s *backupServer) config() pbs.Config {
	return pbs.Config{API: s, Dial: s.pipe.Dial, Log: slog.New(slog.DiscardHandler), Tokens: func(context.Context) (pbs.Tokens, error) {
		return pbs.Tokens{"backup1": s.token}, nil
	}}
}

// Do implements pve.API. There is no backup job.
func (s *backupServer) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	rows := []object{}
	if path == "/storage" {
		rows = append(rows, object{"storage": backupStorage, "type": "pbs", "server": "backup1", "datastore": "store1", "fingerprint": s.Fingerprint()})
	}
	text, _ := json.Marshal(rows)
	return json.Unmarshal(text, out)
}

// LastStarts implements watch.BackupStarts.
func (s *backupServer) LastStarts(guest, _ string) watch.BackupTimes {
	s.mu.Lock()
	defer s.mu.Unlock()
	if start, exists := s.starts[guest]; exists {
		return watch.BackupTimes{backupStorage: start}
	}
	return nil
}

// ReplacedGuests implements watch.BackupStarts.
func (s *backupServer) ReplacedGuests() map[string]time.Time { return nil }

// equip gives the exporter of a node the token.
func (s *backupServer) equip(e *exporter, all *collector.Sources) {
	servers := pbs.NewWatch(s.config())
	all.PBS = servers
	all.BackupStarts = s

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = servers.Run(ctx) }) // never fails
	stopOthers := e.stop
	e.stop = func() {
		cancel()
		running.Wait()
		stopOthers()
	}
}
