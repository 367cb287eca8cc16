package build

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Storages returns the step that creates and changes the storages of Proxmox VE.
func Storages(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "storages",
		Title:  "storages of Proxmox VE",
		Needs:  []string{"ceph-pools", "ceph-fs", "options"},
		Unused: len(e.Want().Storage) == 0,
		Plan:   e.Plan(planStorages),
		Wait:   e.Do(func(o *op.Op) error { return waitForStorages(o, o.Want().Storage) }),

		WaitInUse: e.DoAfter(func(o *op.Op, made []engine.Change) error {
			var gained []spec.Storage
			for _, c := range made {
				if s := c.Effect.Storage; gainsNode(*s, o.Names()) {
					st, _ := o.Spec.Storage(s.To.ID)
					gained = append(gained, st)
				}
			}
			return waitForStorages(o, gained)
		}),
	}
}

// gainsNode returns whether one of the nodes gets a storage that it did not have.
func gainsNode(s engine.StorageChange, names []string) bool {
	return s.Now.ID == "" || slices.ContainsFunc(names, func(node string) bool { return s.To.EnabledOn(node) && !s.Now.EnabledOn(node) })
}

// waitForStorages waits until these storages are active on their nodes, and pvestatd reports that.
func waitForStorages(o *op.Op, storages []spec.Storage) error {
	if len(storages) == 0 {
		return nil
	}
	err := o.WaitForNone("all storages to be active on all nodes", op.CephLimit, "not active: ", func(o *op.Op) ([]string, error) {
		return inactiveAmong(o, storages)
	})
	if err != nil {
		return err
	}

	// A timeout of this second wait is ignored, because the storages work already. If pvestatd sends nothing, `quorate status` reports that.
	err = o.WaitForNone("pvestatd to report the storages", pvestatdTimeout, "not yet: ", func(o *op.Op) ([]string, error) {
		return unreportedStorages(o, storages)
	})
	if errors.Is(err, wait.ErrTimeout) {
		return nil
	}
	return err
}

// pvestatdTimeout is how long to wait until pvestatd reports new storages. It covers three of its updates.
const pvestatdTimeout = 30 * time.Second

// unreportedStorages lists the storages that /cluster/resources does not show as available yet. pvestatd updates this state every ten
// seconds.
func unreportedStorages(o *op.Op, storages []spec.Storage) ([]string, error) {
	rows, err := op.From(o, "", pve.ReadResources)
	if err != nil {
		return nil, err
	}
	var problems []string
	for _, row := range rows {
		isWanted := slices.ContainsFunc(storages, func(st spec.Storage) bool { return st.ID == string(row.Storage) })
		isRelevant := row.Type == "storage" && isWanted && slices.Contains(o.Names(), row.Node) && !slices.Contains(o.Offline, row.Node)
		if isRelevant && row.Status != "available" {
			problems = append(problems, string(row.Storage)+" on "+row.Node)
		}
	}
	return problems, nil
}

func planStorages(o *op.Op) ([]engine.Change, error) {
	have, err := op.From(o, "", pve.Storages().ByName)
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	for i, st := range o.Want().Storage {
		c := engine.Change{Text: "storage " + st.ID, Path: "storage/" + st.ID, Risk: engine.Low}
		edit := func(s *pve.Storage) { editStorage(o.Env, s, st, fmt.Sprintf("spec.storage[%d]", i)) }
		now, exists := have[st.ID]
		to := *edited(now, edit)
		c.Effect = &engine.Effect{Storage: &engine.StorageChange{Now: now, To: to}}

		// The password belongs to the user. Proxmox VE keeps the old one for a new user, and does not test the login.
		hasNewUser := exists && to.Username != now.Username
		var password func(*op.Op) (pve.Params, error)
		if !exists || hasNewUser {
			password = func(o *op.Op) (pve.Params, error) { return storagePassword(o, st) }
		}
		ofStorage := op.Object(o.Env, pve.Storages(), c, st.ID, have, edit, password)
		if hasNewUser && st.Password.IsZero() {
			ofStorage[0] = op.Forbidden(ofStorage[0], "the new user would get the password of the old one; add password: to the storage in the file")
		}
		changes = append(changes, ofStorage...)
	}
	return changes, nil
}

// storagePassword returns the parameter with the password of a storage, if it has one.
func storagePassword(o *op.Op, st spec.Storage) (pve.Params, error) {
	if st.Password.IsZero() {
		return nil, nil
	}
	password, err := o.Secret(st.Password, "the password of storage "+st.ID)
	return pve.Params{"password": password}, err
}

// editStorage sets those fields of the storage s that the cluster file has in want. at is the path of want in that file.
func editStorage(e *op.Env, s *pve.Storage, want spec.Storage, at string) {
	isNew := s.ID == ""
	s.ID = want.ID
	s.Type = want.Type
	given := givenIn(e, at, isNew)
	setIf(given(want.Content, "content"), &s.Content, pve.Content(mergeList(e, s.Content, want.Content...)).Stored())

	// An existing storage without a list of nodes is enabled on all nodes. Giving it a list would remove it from the nodes that are not in
	// the list, so that is done only with --prune.
	staysOnAllNodes := !isNew && !e.Prune && len(s.Nodes) == 0
	setIf(len(want.Nodes) > 0 && !staysOnAllNodes, &s.Nodes, mergeList(e, s.Nodes, want.Nodes...))
	s.Prune = retention(e, s.Prune, want.Prune)

	s.Pool = cmp.Or(want.Pool, s.Pool)
	if p, _ := e.Spec.Pool(want.Pool); p.Erasure != nil {
		s.Pool = want.Pool + "-metadata"
		s.DataPool = want.Pool + "-data"
	}
	setIf(want.Type == spec.StorageRBD && given(want.KRBD, "krbd"), &s.KRBD, knownBool(want.KRBD))
	setIf(want.Type == spec.StorageDir && given(want.Shared, "shared"), &s.Shared, knownBool(want.Shared))
	if isNew || s.Filesystem != "" { // an existing storage without this setting uses the only file system, and is not changed
		s.Filesystem = cmp.Or(want.Filesystem, s.Filesystem)
	}
	if !strings.EqualFold(s.Fingerprint, want.Fingerprint) {
		s.Fingerprint = cmp.Or(want.Fingerprint, s.Fingerprint)
	}

	s.Server = cmp.Or(want.Server, s.Server)
	s.Datastore = cmp.Or(want.Datastore, s.Datastore)
	s.Namespace = cmp.Or(want.Namespace, s.Namespace)
	s.Username = cmp.Or(want.Username, s.Username)
	s.Export = cmp.Or(want.Export, s.Export)
	s.Options = cmp.Or(want.Options, s.Options)
	s.Path = cmp.Or(want.Path, s.Path)
}

// InactiveStorages lists the storages of the cluster file that are not active, as STORAGE on NODE. Disabled storages are ignored.
func InactiveStorages(o *op.Op) ([]string, error) { return inactiveAmong(o, o.Want().Storage) }

func inactiveAmong(o *op.Op, storages []spec.Storage) ([]string, error) {
	have, err := op.From(o, "", pve.Storages().ByName)
	if err != nil {
		return nil, err
	}
	return op.OnNodes(o, o.Names(), func(o *op.Op, n string) ([]string, error) {
		onNode, err := op.Read[[]pve.Settings](o, n, "/nodes/"+n+"/storage")
		if err != nil {
			return nil, err
		}

		var problems []string
		for _, st := range storages {
			active := slices.ContainsFunc(onNode, func(s pve.Settings) bool { return s["storage"] == st.ID && pve.On(s["active"]) })
			s, exists := have[st.ID]
			enabledOnNode := s.IsFor(n) && !s.Disabled.V
			expected := !exists || enabledOnNode // a storage that was not created yet is listed for every node
			if expected && !active {
				problems = append(problems, st.ID+" on "+n)
			}
		}
		return problems, nil
	})
}
