package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/google/uuid"
)

// made is what was made of the clusters in a lab. A bare lab (Options.Bare) begins with nothing.
type made struct {
	Cluster string // name
	Members int    // the nodes 1 to Members are in the cluster
	FSID    string // of Ceph
	Daemons []cephDaemon
}

func (l *Lab) madePath() string { return filepath.Join(l.o.Dir, "made.json") }

func (l *Lab) made() (made, error) {
	m, err := readJSON[made](l.madePath())
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return m, err
}

func (l *Lab) saveMade(m made) error { return writeJSON(l.madePath(), m) }

// change locks the lab while do makes a part of it.
func (l *Lab) change(ctx context.Context, node int, do func(made) error) error {
	if !l.o.Bare && !l.o.Operable {
		return errors.New("only a bare lab can be changed (set Options.Bare)")
	}
	if err := l.Has(node); err != nil {
		return err
	}
	unlock, err := l.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	m, err := l.made()
	if err != nil {
		return err
	}
	return do(m)
}

// MakeCluster starts corosync on node 1 as the only member of a new cluster, and returns when it has quorum.
func (l *Lab) MakeCluster(ctx context.Context, name string) error {
	return l.change(ctx, 1, func(m made) error {
		if m.Members > 0 {
			return fmt.Errorf("%s is in cluster %s already", NodeName(1), m.Cluster)
		}
		m.Cluster = name
		return l.addMember(ctx, m)
	})
}

// JoinCluster adds a node to the cluster, and returns when all members have quorum with its vote and all links are
// connected. Nodes join in the order of their numbers.
func (l *Lab) JoinCluster(ctx context.Context, node int) error {
	return l.change(ctx, node, func(m made) error {
		switch {
		case m.Members == 0:
			return errors.New("there is no cluster to join (make one first)")
		case node != m.Members+1:
			return fmt.Errorf("%s cannot join: the next is %s", NodeName(node), NodeName(m.Members+1))
		}
		return l.addMember(ctx, m)
	})
}

func (l *Lab) addMember(ctx context.Context, m made) error {
	m.Members++
	nodes := l.Nodes()[:m.Members]
	if err := l.configureCorosync(nodes, m.Cluster); err != nil {
		return err
	}
	if m.Members > 1 {
		if _, err := l.Run(ctx, 1, "corosync-cfgtool", "-R"); err != nil {
			return err
		}
	}
	err := l.startCorosync(ctx, m.Members)
	if err == nil {
		err = wait(ctx, func() error { return l.checkMembers(ctx, expectedMembers(nodes, nil), true) })
	}
	if err != nil {
		return errors.Join(err, l.StopDaemon(context.WithoutCancel(ctx), m.Members, corosyncName, syscall.SIGTERM))
	}
	return l.saveMade(m)
}

// MakeMon makes a Ceph monitor, and returns when it is in quorum.
func (l *Lab) MakeMon(ctx context.Context, node int) error {
	return l.change(ctx, node, func(m made) error {
		mon := cephDaemon{"mon", NodeName(node), node}
		if len(l.cephDaemons("mon")) == 0 {
			m.FSID = uuid.NewString()
			return l.addCeph(m, mon, func(with made) error {
				if err := l.prepareCeph(ctx, with); err != nil {
					return err
				}
				return l.firstMons(ctx)
			})
		}
		if _, err := l.CephCLI(ctx, "mon", "getmap", "-o", l.monmap()); err != nil {
			return err
		}
		return l.addCeph(m, mon, func(made) error {
			if err := l.formatMon(ctx, mon); err != nil {
				return err
			}
			return l.startCeph(ctx, mon, func() error { return l.monInQuorum(ctx, mon) })
		})
	})
}

// MakeMgr makes a Ceph manager, and returns when it is active or a standby.
func (l *Lab) MakeMgr(ctx context.Context, node int) error {
	return l.change(ctx, node, func(m made) error {
		mgr := cephDaemon{"mgr", NodeName(node), node}
		return l.addCeph(m, mgr, func(made) error {
			if err := l.authorize(ctx, mgr); err != nil {
				return err
			}
			return l.startCeph(ctx, mgr, func() error {
				type named struct{ Name string }
				dump, err := askCeph[struct {
					Available  bool
					ActiveName string `json:"active_name"`
					Standbys   []named
				}](ctx, l, "mgr dump")
				if err == nil && !(dump.Available && dump.ActiveName == mgr.ID) && !slices.Contains(dump.Standbys, named{mgr.ID}) {
					err = fmt.Errorf("%s is neither active nor a standby", mgr.name())
				}
				return err
			})
		})
	})
}

// MakeOSD makes a Ceph OSD with the lowest free id, and returns when it is up.
func (l *Lab) MakeOSD(ctx context.Context, node int) (id int, err error) {
	err = l.change(ctx, node, func(m made) error {
		disk := uuid.NewString()
		reply, err := askCeph[struct{ OSDID int }](ctx, l, "osd new "+disk)
		if err != nil {
			return err
		}
		id = reply.OSDID
		osd := cephDaemon{"osd", strconv.Itoa(id), node}
		err = l.addCeph(m, osd, func(made) error {
			if err := l.authorize(ctx, osd); err != nil {
				return err
			}
			if err := l.formatOSD(ctx, osd, disk); err != nil {
				return err
			}
			return l.startCeph(ctx, osd, func() error {
				status, err := askDaemon[struct{ State string }](ctx, l, osd, "status")
				if err == nil && status.State != "active" {
					err = fmt.Errorf("%s is %s", osd.name(), status.State)
				}
				return err
			})
		})
		if err != nil {
			err = errors.Join(err, l.cephDo(context.WithoutCancel(ctx), "osd purge "+osd.ID+" --yes-i-really-mean-it"))
		}
		return err
	})
	return id, err
}

// StartOSD starts an OSD again that has stopped.
func (l *Lab) StartOSD(ctx context.Context, node, id int) error {
	return l.startCeph(ctx, cephDaemon{"osd", strconv.Itoa(id), node}, nil)
}

// EraseOSD kills an OSD and removes its data, as the loss of its disk does. It stays in the OSD map.
func (l *Lab) EraseOSD(ctx context.Context, node, id int) error {
	return l.change(ctx, node, func(m made) error {
		osd := cephDaemon{"osd", strconv.Itoa(id), node}
		if err := l.StopDaemon(ctx, node, osd.name(), syscall.SIGKILL); err != nil {
			return err
		}
		m.Daemons = slices.DeleteFunc(m.Daemons, func(d cephDaemon) bool { return d == osd })
		return errors.Join(os.RemoveAll(l.cephData(osd)), l.saveMade(m), l.configureCeph(m))
	})
}

// addCeph adds a daemon of Ceph to the lab and calls start. If that fails, it removes the daemon, and its data unless
// there was a directory before.
func (l *Lab) addCeph(m made, d cephDaemon, start func(made) error) error {
	if slices.Contains(m.Daemons, d) {
		return fmt.Errorf("%s exists already", d.name())
	}
	_, statErr := os.Stat(l.cephData(d))
	with := m
	with.Daemons = append(slices.Clone(m.Daemons), d)
	err := errors.Join(os.MkdirAll(l.cephData(d), 0o755), l.saveMade(with), l.configureCeph(with))
	if err == nil {
		err = start(with)
	}
	if err == nil {
		return nil
	}
	errs := []error{fmt.Errorf("make %s: %w", d.name(), err), l.saveMade(m), l.configureCeph(m)}
	if errors.Is(statErr, fs.ErrNotExist) {
		errs = append(errs, os.RemoveAll(l.cephData(d)))
	}
	return errors.Join(errs...)
}

// authorize gets a daemon's key from the monitors.
func (l *Lab) authorize(ctx context.Context, d cephDaemon) error {
	keyring, err := l.ceph.run(ctx, "plain", fmt.Sprintf("auth get-or-create %s '%s'", d.name(), strings.Join(cephCaps(d.name()), "' '")))
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(l.cephData(d), "keyring"), []byte(keyring+"\n"), 0o600)
}
