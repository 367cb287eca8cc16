package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/textfile"
)

// A subjectKind is what the findings of a risk are about.
type subjectKind string

const (
	ofCluster subjectKind = "cluster"
	ofNode    subjectKind = "node"
	ofGuest   subjectKind = "guest"
	ofPool    subjectKind = "pool"
	ofStorage subjectKind = "storage"
	ofClass   subjectKind = "device class"
)

func kindOf(risk cluster.Code) subjectKind {
	switch risk {
	case NoHeartbeat, CorosyncTimeoutLong, CorosyncRedundant, CephNetDistinct, QDeviceInsideCluster:
		return ofCluster
	case cluster.CopiesShareHost, cluster.PoolHasFewCopies, "PoolSize", "PoolMinSize":
		return ofPool
	case cluster.StorageGrowth:
		return ofStorage
	case cluster.CephRebuildImpossible:
		return ofClass
	}
	if isOfGuests(risk) {
		return ofGuest
	}
	return ofNode
}

// subjects lists what one risk can be about in a cluster: the guests, or the names of the nodes, pools, storages or device classes.
type subjects struct {
	risk   cluster.Code
	guests []pve.Guest
	names  []string // the valid subjects, if the risk is not about guests
	unread bool     // the field names was not filled, so any name counts as valid
}

// subjectsIn returns the subjects of a risk as far as the state has them: nodes and guests. Other kinds are marked as unread.
func subjectsIn(s cluster.State, risk cluster.Code) subjects {
	if kindOf(risk) == ofNode {
		return subjects{risk: risk, names: s.NodeNames()}
	}
	return subjects{risk: risk, guests: s.Guests, unread: true}
}

// readSubjects returns the subjects of a risk, and reads pools, storages or device classes if the risk is about those. After an error, the
// result is still usable and allows any name, so that a risk can be accepted while Ceph does not answer.
func readSubjects(ctx context.Context, api pve.API, s cluster.State, risk cluster.Code) (all subjects, err error) {
	all = subjectsIn(s, risk)
	switch kindOf(risk) {
	case ofPool:
		var pools []pve.Pool
		pools, err = pve.ReadCeph[[]pve.Pool](ctx, api, s.SourceNode, "pool")
		for _, p := range pools {
			all.names = append(all.names, p.Name)

			// Preflight checks name an erasure-coded pool as a cluster file does: without the suffix "-data" that it has in Ceph.
			base, hasDataSuffix := strings.CutSuffix(p.Name, "-data")
			isPreflightRisk := !slices.Contains(cluster.AcceptableRisks(), risk)
			if hasDataSuffix && p.Erasure() && isPreflightRisk {
				all.names = append(all.names, base)
			}
		}
	case ofStorage:
		var storages []struct{ Storage string }
		storages, err = pve.Read[[]struct{ Storage string }](ctx, api, "/storage")
		for _, one := range storages {
			all.names = append(all.names, one.Storage)
		}
	case ofClass:
		all.names, err = pve.ReadDeviceClasses(ctx, api, s.SourceNode)
	}

	all.unread = err != nil
	return all, err
}

// resolve converts a subject that the user has typed to the form that findings use, such as "vm:100" or "pool rbd". It fails if the risk
// can have no such subject in this cluster.
func (all subjects) resolve(typed string) (string, error) {
	kind := kindOf(all.risk)
	switch {
	case typed == "":
		return "", nil
	case kind == ofCluster:
		return "", fmt.Errorf("%s is about the whole cluster: leave out %q", all.risk, typed)
	case kind == ofGuest:
		return all.resolveGuest(typed)
	case all.risk == cluster.PGsWouldGoOffline && osdName.MatchString(typed): // `quorate what-if osd.N` reports this risk for an OSD
		return typed, nil
	}
	name := strings.TrimPrefix(strings.TrimPrefix(typed, string(kind)+" "), "class ")
	if !all.unread && !slices.Contains(all.names, name) {
		return "", fmt.Errorf("%s is about a %s, and the cluster has no %[2]s %q; it has: %s", all.risk, kind, name, cmp.Or(strings.Join(all.names, ", "), "none"))
	}
	if kind == ofPool || kind == ofStorage {
		return string(kind) + " " + name, nil
	}
	return name, nil
}

var osdName = regexp.MustCompile(`^osd\.\d+$`)

func (all subjects) resolveGuest(typed string) (string, error) {
	selector, err := pve.ParseGuestSelector(typed)
	if err != nil {
		return "", err
	}
	g, err := selector.Find(all.guests)
	if err != nil {
		return "", fmt.Errorf("%s is about a guest: %w", all.risk, err)
	}
	return g.ID().String(), nil
}

// mistakeIn returns why a stored acceptance can never match a finding, or nil. It checks subjects only against the nodes and guests in s.
func mistakeIn(s cluster.State, a pve.Acceptance) error {
	if cause := textfile.Cause(a.Risk + a.Subject); cause != "" {
		return errors.New("the line " + cause)
	}
	risk, err := AcceptableRisk(a.Risk)
	if err != nil {
		return err
	}
	if kindOf(risk) == ofGuest && s.Guests == nil {
		return nil
	}
	subject, err := subjectsIn(s, risk).resolve(a.Subject)
	if err == nil && !a.Covers(string(risk), subject) {
		return fmt.Errorf("write %s for %q", subject, a.Subject)
	}
	return err
}
