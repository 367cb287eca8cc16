package operation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

// ReadNeeded asks Ceph whether placement groups would go offline if all OSDs of a node stopped. It stores the answer in ceph.Needed. If
// Ceph does not know, it stores Ceph's reason in ceph.Unsure instead.
func (c *Cluster) ReadNeeded(ctx context.Context, ceph *cluster.Ceph, node string) error {
	ids := ceph.UpOSDs(node)
	if len(ids) == 0 {
		return nil
	}
	needed, unsure, err := c.OKToStop(ctx, ceph.Node, ids)
	if unsure != "" {
		ceph.Unsure = unsure
	} else if err == nil {
		ceph.Needed[node] = needed != ""
	}
	return err
}

// osdDownLimit is the time in which Ceph marks the OSDs of a dead node down.
const osdDownLimit = time.Minute

// WaitLostOSDs waits until Ceph has marked the OSDs of offline nodes down, and returns the newest state. It waits only if accept allows
// offline nodes. Otherwise an offline node makes the operation refuse anyway.
//
// If the OSDs are still up after osdDownLimit, WaitLostOSDs returns no error, because LossReasons reports that.
func (c *Cluster) WaitLostOSDs(ctx context.Context, s cluster.State, accept []string) (cluster.State, error) {
	if !s.HasUnreachedOSD() || !slices.Contains(accept, cluster.AcceptNodes) {
		return s, nil
	}
	areDown := func(_ context.Context, now cluster.State) (bool, string, error) {
		s = now
		return !s.HasUnreachedOSD(), "they still count as up", nil
	}
	err := c.WaitState(ctx, "Ceph to mark the OSDs of an offline node down", PollEvery, osdDownLimit, areDown)
	if errors.Is(err, wait.ErrTimeout) {
		return s, nil
	}
	return s, err
}

// Exit codes of `ceph osd ok-to-stop` if the OSDs cannot stop.
const (
	cephExitBusy  = 16 // EBUSY: placement groups would go offline
	cephExitAgain = 11 // EAGAIN: the state of some placement groups is unknown
)

// OKToStop runs `ceph osd ok-to-stop` on a node, to find out whether the OSDs in ids can stop at the same time. If they can, needed and
// unsure are both "". If placement groups would go offline, needed has Ceph's message. If Ceph does not know, unsure has its message.
func (c *Cluster) OKToStop(ctx context.Context, node string, ids []int) (needed, unsure string, err error) {
	_, err = c.Nodes.Shell(node).Run(ctx, nodes.OKToStop(ids...))
	var refused *nodes.CommandError
	if errors.As(err, &refused) {
		text := strings.TrimPrefix(strings.TrimSpace(refused.Stderr), "Error ")
		switch refused.Code {
		case cephExitBusy:
			return text, "", nil
		case cephExitAgain:
			return "", text, nil
		}
	}
	if err != nil {
		err = fmt.Errorf("check whether the OSDs can stop: %w", err)
	}
	return "", "", err
}

// RBDStorage looks for a storage for VM images in the cluster's own Ceph, through the API of the node reader. If there are several, it
// takes the first by name. id is the name of the storage, or "" if there is none. place is the prefix of its images in an rbd command: POOL
// or POOL/NAMESPACE.
func (c *Cluster) RBDStorage(ctx context.Context, reader string) (id, place string, err error) {
	all, err := pve.Storages().List(ctx, c.Nodes.API(reader))
	if err != nil {
		return "", "", err
	}
	for _, s := range all {
		isOwnCeph := s.Type == "rbd" && s.Rest["monhost"] == "" // monhost names the monitors of an external Ceph
		takesImages := !s.Disabled.V && s.Allows(pve.VMDisks)
		isFirstByName := id == "" || s.ID < id
		if isOwnCeph && takesImages && isFirstByName {
			id = s.ID
			place = path.Join(cmp.Or(s.Pool, "rbd"), s.Namespace)
		}
	}
	return id, place, nil
}
