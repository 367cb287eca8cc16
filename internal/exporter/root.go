package exporter

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/pvepage"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/hawatch"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/source/qemu"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/internal/text/textfile"
)

// The requests that the root process handles, each with the type of its response. The web process, or an attacker who controls it, can get
// nothing else from the root process.
const (
	readMachine        privsep.Request = iota + 1 // machine
	readCorosync                                  // corosync.Snapshot
	readTopology                                  // topology
	readHA                                        // hawatch.View
	readTasks                                     // watch.TaskCounts
	readMembers                                   // pve.Members
	readBackup                                    // time.Time
	readGuests                                    // map[pve.GuestID]bool, of this node
	readMigrations                                // collector.Migrations
	readCeph                                      // ceph.Access, with the key of Quorate's own user
	readToken                                     // string, Quorate's own API token
	readCA                                        // pve.Trusted
	readDropin                                    // dropin
	readWeb                                       // []byte, the web configuration with its certificates
	openICMP4                                     // *os.File, a socket
	openICMP6                                     // *os.File, a socket
	readDisks                                     // []hardware.Disk
	readNetworks                                  // networkFiles
	readPools                                     // hardware.Pools
	readSchedules                                 // []watch.GuestSchedule
	readPagerLogin                                // Login, with which the pager reads the exporters
	readCertificate                               // collector.CertificateState
	readFailoverStamp                             // uint64
	readFailoverConfig                            // pve.FailoverConfig
	readLocalNeeds                                // map[string]bool
	readOperations                                // []progress.Record
	readBoot                                      // bootwatch.View
	readRing                                      // corosync.Snapshot, in which only members, quorum and Totem are current
	openFaults0                                   // *os.File, one of the two files with the saved faults
	openFaults1                                   // *os.File, the other one
	openRequests0                                 // *os.File, one of the two files with the running requests to pvedaemon
	openRequests1                                 // *os.File, the other one
	readBackupRuns                                // watch.BackupRuns
	readBackupVersion                             // uint64, changes whenever the result of readBackupRuns does
	readBackupSetup                               // watch.BackupSetup
	openBackups0                                  // *os.File, one of the two files in which 0.13.0 and older saved the failed backups
	openBackups1                                  // *os.File, the other one
	readAlerts                                    // alertsText
	readPagerPassword                             // string, with which the status page reads the silences of this node's pager
	readOfflineGuests                             // map[pve.GuestID]bool
	readPBSTokens                                 // string, the tokens with which Quorate audits Proxmox Backup Server
)

// A machine describes what the root process has found on this machine. The web process opens its sources accordingly.
type machine struct {
	Name  string // its name in Proxmox VE
	Node  bool   // it is a node of Proxmox VE
	VMs   bool   // it has VMs, or may get VMs
	Boot  bool   // it is a node, has journalctl, and the collector boot is on
	SMART bool   // it has smartctl, the collector disk is on, and the exporter is not remote
}

// A topology has the data that the link probe needs from corosync's files.
type topology struct {
	Nodes []corosync.ConfNode
	Key   []byte // derived from the authkey, which never leaves the root process
}

// dropin is the configuration of /pve, the drop-in replacement for prometheus-pve-exporter.
type dropin struct {
	Text []byte            // pve.yml
	CAs  map[string][]byte // the certificates that pve.yml names, by path
}

// EndTime is how long the program waits for running calls when it stops. After that it exits even if a call hangs.
const EndTime = 4 * time.Second

// ServeRoot handles the requests of the web process until that process ends. web is the path of the web configuration.
func (f *Config) ServeRoot(ctx context.Context, conn *net.UnixConn, on func(collector string) bool, web string, log *slog.Logger) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	handlers, src, err := f.handlers(on, web, log)
	if err != nil {
		return err
	}
	finished := src.Start(ctx, cancel)
	err = privsep.Serve(ctx, conn, handlers)
	cancel(nil)
	select {
	case <-finished:
	case <-time.After(EndTime): // a call hangs; it ends with the process
	}
	return err
}

// handlers opens the sources that need root's rights, and returns the handler of each request. It does not wait for calls that can hang.
func (f *Config) handlers(on func(collector string) bool, web string, log *slog.Logger) (map[privsep.Request]privsep.Handler, *Sources, error) {
	name, err := f.PVE.NodeName()
	if err != nil {
		return nil, nil, err
	}
	m := machine{Name: name, Node: Exists(f.PVE.Etc)}
	m.VMs = m.Node || f.QMP.DirGiven || Exists(f.QMP.Dir)
	s := &Sources{}
	config := &webConfig{path: web, authkey: f.Probe.Authkey, log: log}

	all := map[privsep.Request]privsep.Handler{
		readMachine:       {Read: func(context.Context) (any, error) { return m, nil }},
		readTopology:      handler("corosync.conf", f.topology(log.With("component", "links"))),
		readNetworks:      handler("the configuration of the networks", f.networkFiles(m)),
		readCeph:          handler("ceph.conf", f.cephAccess),
		readToken:         handler("the API token", f.PVE.token),
		readPBSTokens:     handler("the tokens of Proxmox Backup Server", f.PBS.tokenText),
		readCA:            handler("the CA of Proxmox VE", f.PVE.trusted),
		readDropin:        handler("the configuration of /pve", f.PVE.dropin),
		readWeb:           handler("the web configuration", config.read),
		readPagerLogin:    handler("the login of the pager", func() (Login, error) { return ReadLogin(web, f.Probe.Authkey) }),
		readPagerPassword: handler("the password of the pager", func() (string, error) { return prom.ReadPassword(pager.PasswordFile) }),
		readOperations:    f.PVE.operationsHandler(m),
		readAlerts:        f.alertsHandler(m),
		openFaults0:       f.stateFile("faults.0"),
		openFaults1:       f.stateFile("faults.1"),
		openRequests0:     f.stateFile("requests.0"),
		openRequests1:     f.stateFile("requests.1"),
		openBackups0:      f.oldStateFile("backups.0"),
		openBackups1:      f.oldStateFile("backups.1"),
		openICMP4:         {Read: func(context.Context) (any, error) { return linkprobe.RawICMP(true) }},
		openICMP6:         {Read: func(context.Context) (any, error) { return linkprobe.RawICMP(false) }},
	}

	if web == secure.WebConfig {
		config.certificate = newOwnCertificate(secure.KeyPairFile, secure.SecretsFile, log)
	} else if secrets := pageSecretsOf(web); secrets != "" {
		config.certificate = newOwnCertificate(filepath.Join(filepath.Dir(web), secure.PageKeyPair), secrets, log)
	}
	all[readCertificate] = privsep.Handler{Read: func(context.Context) (any, error) {
		failed := config.certificate != nil && config.certificate.failed.Load()
		return collector.CertificateState{Node: name, RenewalFailed: failed}, nil
	}}

	if on("corosync") {
		c := corosync.New(f.CorosyncConf, log.With("component", "corosync"))
		all[readCorosync] = privsep.Handler{Read: func(ctx context.Context) (any, error) { return c.Quorum(ctx) }, Status: c.Status}
		all[readRing] = privsep.Handler{Read: func(ctx context.Context) (any, error) { return c.Ring(ctx) }}
	}

	var journal *bootwatch.Watch
	if _, err := exec.LookPath("journalctl"); err == nil && m.Node && on("boot") {
		m.Boot = true
		journal = f.watchJournal(s, name, log.With("component", "boot"))
		all[readBoot] = handler("the journal", func() (bootwatch.View, error) { return journal.View(context.Background()) })
	}
	// A remote exporter has the disks of the nodes in the same metrics. Its own would count as those of a node, or appear twice.
	if smartctl, err := exec.LookPath("smartctl"); err == nil && on("disk") && !f.IsRemote() {
		m.SMART = true
		all[readDisks] = f.diskHandler(s, smartctl, name, journal, log.With("component", "disk"))
	}
	if m.Node && on("pools") {
		all[readPools] = poolHandler(s, name)
	}

	if m.Node {
		f.PVE.addNodeHandlers(all, s, m, on, log.With("component", "pve"))
	} else {
		// The status page sends this request on any machine, and a request without a handler would end the root process.
		all[readMembers] = privsep.Handler{Read: func(context.Context) (any, error) { return pve.Members{}, nil }}
	}

	if m.VMs && on("migration") {
		f.addMigrationHandler(all, s, m, log.With("component", "migration"))
	}
	return all, s, nil
}

// Exists reports whether path exists. If the file system does not answer within a second, it assumes that path exists.
func Exists(path string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	stat := source.NewFlight[os.FileInfo](source.NewStats(path, nil), 0)
	_, err := stat.Do(ctx, func() (os.FileInfo, error) { return os.Stat(path) })
	return !errors.Is(err, fs.ErrNotExist)
}

// handler returns a Handler that calls the function read. The argument what names the source in errors and metrics. read is never called
// concurrently: while one call hangs, further requests get an error before their time limit. reasons lists the error reasons whose counters
// are exported from the start, with the value 0.
func handler[T any](what string, read func() (T, error), reasons ...string) privsep.Handler {
	stats := source.NewStats(what, nil, reasons...)
	flight := source.NewFlight[T](stats, 0)
	return privsep.Handler{Read: func(ctx context.Context) (any, error) { return flight.Do(ctx, read) }, Status: stats.Status}
}

// readOptional reads a file. It returns nil if the file does not exist.
func readOptional(name string) ([]byte, error) {
	b, err := source.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// topology returns a function that reads corosync.conf and the authkey. Without an authkey (secauth: off), the link probe uses ICMP.
func (f *Config) topology(log *slog.Logger) func() (topology, error) {
	problems := source.NewChangeLog(log, "corosync.conf has errors; the exporter ignores these lines", "corosync.conf has no errors")
	return func() (topology, error) { // never called concurrently
		conf, err := corosync.ReadConfig(f.CorosyncConf)
		if errors.Is(err, fs.ErrNotExist) {
			return topology{}, nil
		}
		if err != nil {
			return topology{}, err
		}

		if conf.Problems != nil {
			err = errors.New(strings.Join(conf.Problems, "; "))
		}
		problems.Report(err)

		t := topology{Nodes: conf.Nodes}
		authkey, err := readOptional(f.Probe.Authkey)
		if err != nil {
			return topology{}, fmt.Errorf("read the authkey of the cluster (give this user read access, or set --link-probe.authkey): %w", err)
		}
		t.Key = linkprobe.DeriveKey(authkey)
		return t, nil
	}
}

// cephAccess reads the settings and the key for Ceph. A missing ceph.conf means that there is no Ceph, unless the user gave its path.
func (f *Config) cephAccess() (ceph.Access, error) {
	a, err := f.Ceph.Access()
	if errors.Is(err, ceph.ErrNotConfigured) && f.Ceph.ConfGiven {
		err = &ceph.Error{Kind: ceph.ErrConf, Msg: "--ceph.config: " + err.Error()}
	}
	return a, err
}

// token reads the API token. It returns "" if the default token file does not exist. A missing file that the user named is an error.
func (f *PVEConfig) token() (string, error) {
	if text := f.Token.Reveal(); text != "" && !f.TokenGiven {
		id, secret, err := pve.ParseToken(text)
		if err != nil {
			return "", malformedError{TokenVariable + ": " + err.Error()}
		}
		return id + "=" + secret, nil
	}

	text, err := f.tokenFile.Read(f.TokenFile)
	if errors.Is(err, fs.ErrNotExist) && !f.TokenGiven {
		return "", nil
	}
	if _, _, notToken := pve.ParseToken(f.TokenFile); err != nil && notToken == nil { // the error would show the secret
		return "", malformedError{"--pve.token-file takes the name of a file: write the token into one, or set " + TokenVariable}
	}
	if err != nil {
		return "", fmt.Errorf("read the API token: %w", err)
	}
	token, err := pve.ParseTokenFile(f.TokenFile, text)
	if err != nil {
		return "", malformedError{err.Error()}
	}
	return token, nil
}

// A malformedError means that a file has wrong content. Reading it again does not help.
type malformedError struct{ text string }

func (e malformedError) Error() string { return e.text }

func (malformedError) Reason() string { return "malformed" }

// trusted returns the certificates with which the API is verified: the CA of the cluster, and the certificate of each node, including a
// custom one (ACME or uploaded). The nodes' certificates are trusted directly, because the names in them often do not match the address
// that the exporter connects to. A custom certificate, for example, is also served on 127.0.0.1. And a certificate from the cluster's CA
// keeps the old address after the node's address has changed.
func (f *PVEConfig) trusted() (t pve.Trusted, err error) {
	if t.CAs, err = textfile.ReadText(f.CAFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return t, err
	}

	if f.Etc == "" { // not on a node
		return t, nil
	}
	files, err := glob.Files(os.DirFS(f.Etc), "nodes/*/pve*-ssl.pem")
	if err != nil {
		return t, fmt.Errorf("list the certificates of the nodes in %s: %w", f.Etc, err)
	}

	for _, name := range files {
		text, err := readOptional(filepath.Join(f.Etc, name))
		if err != nil {
			return t, err
		}
		// The first certificate of a file is the node's. The others are the chain of its CA, which must not become trusted.
		t.Servers = append(t.Servers, firstCertificate(text)...)
	}
	return t, nil
}

// firstCertificate returns the first certificate of a PEM file as PEM, or nil if there is none.
func firstCertificate(text []byte) []byte {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			return pem.EncodeToMemory(block)
		}
	}
	return nil
}

// dropin reads pve.yml and the CA files that it names.
func (f *PVEConfig) dropin() (dropin, error) {
	d := dropin{CAs: map[string][]byte{}}
	var err error
	if f.DropinConfig != "" {
		if d.Text, err = source.ReadFile(f.DropinConfig); err != nil {
			return d, fmt.Errorf("read the configuration of /pve: %w", err)
		}
	}
	modules, err := f.modules(d)
	if err != nil {
		return d, malformedError{err.Error()}
	}
	for _, m := range modules {
		if m.CAFile != "" {
			d.CAs[m.CAFile], _ = textfile.ReadText(m.CAFile) // a missing file is reported when a scrape needs it
		}
	}
	return d, nil
}

func (f *PVEConfig) modules(d dropin) (pvepage.Modules, error) {
	return pvepage.Load(f.DropinConfig, d.Text, os.LookupEnv)
}

// addNodeHandlers adds the handlers that read the files of a Proxmox VE node.
func (f *PVEConfig) addNodeHandlers(all map[privsep.Request]privsep.Handler, s *Sources, m machine, on func(string) bool, log *slog.Logger) {
	all[readMembers] = handler("pmxcfs", pve.FromFiles(f.Etc, new(pve.MembersFile).Read), pve.FileKinds()...)
	all[readGuests] = handler("pmxcfs", pve.FromFiles(f.Etc, new(pve.GuestFiles).Read)) // never called concurrently
	all[readOfflineGuests] = handler("pmxcfs", pve.FromFiles(f.Etc, pve.ReadOfflineGuestFiles))
	all[readBackup] = handler("pmxcfs", pve.FromFiles(f.Etc, pve.ReadLastBackup))

	if on("forecast") {
		f.addFailoverHandlers(all, m.Name)
	}
	if on("ha") {
		stats := source.NewStats("ha", nil)
		ha := hawatch.New(pve.HAFromFiles(os.DirFS(f.Etc), time.Now), stats, log)
		s.Loop(func(ctx context.Context) error { ha.Run(ctx); return nil })
		all[readHA] = privsep.Handler{Read: func(ctx context.Context) (any, error) { return ha.HA(ctx) }, Status: stats.Status}
	}

	if on("schedules") {
		schedules := watch.NewScheduleWatch(m.Name, f.Etc, watch.NodeTime)
		s.Loop(func(ctx context.Context) error { schedules.Run(ctx); return nil })
		all[readSchedules] = handler("backup jobs", schedules.Schedules)
	}

	if on("tasks") {
		setup := func(etcPVE fs.FS) (watch.BackupSetup, error) { return watch.ReadBackupSetup(etcPVE, watch.NodeTime()) }
		all[readBackupSetup] = handler("pmxcfs", pve.FromFiles(f.Etc, setup))

		stats := source.NewStats("tasks", nil)
		tasks := watch.NewTaskWatch(m.Name, watch.TaskFiles{Root: os.DirFS("/")}, time.Now, stats, log)
		s.Loop(func(ctx context.Context) error { tasks.Run(ctx); return nil })
		s.Loop(func(ctx context.Context) error {
			tasks.WatchGuests(ctx, pve.FromFiles(f.Etc, pve.ReadPlacedGuests))
			return nil
		})
		all[readTasks] = privsep.Handler{Read: func(ctx context.Context) (any, error) { return tasks.Tasks(ctx) }, Status: stats.Status}
		all[readBackupRuns] = privsep.Handler{Read: func(ctx context.Context) (any, error) { return tasks.BackupRuns(ctx) }}
		all[readBackupVersion] = privsep.Handler{Read: func(context.Context) (any, error) { return tasks.BackupRunsVersion(), nil }}
	}
}

// addMigrationHandler starts to sample live migrations through QEMU's QMP sockets, and adds the handler for the result.
func (f *Config) addMigrationHandler(all map[privsep.Request]privsep.Handler, s *Sources, m machine, log *slog.Logger) {
	durations := collector.NewQMPDurations()
	cfg := qemu.SamplerConfig{
		Dir:     f.QMP.Dir,
		Querier: qemu.NewClient(),
		Took:    func(d time.Duration) { durations.Observe(d.Seconds()) },
		Log:     log,
	}
	if m.Node {
		cfg.Tasks = qemu.NewTaskLog(watch.TaskFiles{Root: os.DirFS("/")}).Read
		cfg.TaskDir = watch.TaskDir
	}
	sampler := qemu.NewSampler(cfg)
	s.Loop(func(ctx context.Context) error { sampler.Run(ctx); return nil })

	read := func(ctx context.Context) (any, error) {
		view, err := sampler.Migrations(ctx)
		failed := sampler.Status().Errors
		result := collector.Migrations{
			View:     view,
			Busy:     failed[string(qemu.ErrBusy)],
			Timeouts: failed[string(qemu.ErrTimeout)] + failed[string(qemu.ErrNoGreeting)],
			Requests: &dto.Metric{},
		}
		writeErr := durations.Write(result.Requests)
		return result, errors.Join(err, writeErr)
	}
	all[readMigrations] = privsep.Handler{Read: read, Status: sampler.Status}
}
