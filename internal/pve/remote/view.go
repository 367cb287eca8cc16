package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/quorate/quorate/internal/pve"
)

// viewTimeout limits the read of one node's view. It is above the 3 s by which Proxmox VE delays the rejection of a token.
const viewTimeout = 5 * time.Second

// An endpoint is the API at one URL.
type endpoint struct {
	client  *pve.Client
	hasPort bool // the user has written one in the URL
	reading singleflight.Group
	pace    pace
	// lacksQuorum is set if the last read has failed or has shown no cluster with quorum.
	lacksQuorum atomic.Bool
	// foreign is set if the last answer was from a node outside of the cluster. Cluster.mu guards it.
	foreign error
	// Cluster.mu guards these too.
	url       urlState
	checkedAt time.Time // by Run
	device    deviceAnswer
	status    knownStatus
}

// A View is the cluster as the node at one URL reports it.
type View struct {
	Client  *pve.Client
	Members pve.Members
	Quorate bool  // also true for a standalone node
	Err     error // a *Failure; only Client is valid then

	index     int           // of the endpoint
	ha        pve.HACurrent // the reply that has confirmed the quorum; nil if /cluster/status was read
	resources *resourceRead // confirms the members; nil if /cluster/status was read
}

// Failure returns v.Err with its type, or nil.
func (v View) Failure() *Failure {
	f, _ := errors.AsType[*Failure](v.Err)
	return f
}

func (v View) isStandalone() bool { return v.Quorate && v.Members.Name == "" }

func (v View) isQuorateMember() bool { return v.Quorate && v.Members.Name != "" }

// readView reads the view at an endpoint from /cluster/status.
func (c *Cluster) readView(index int) View { return c.viewWith(index, c.readStatus) }

// currentView is like readView, but it is cheaper while nothing changes.
func (c *Cluster) currentView(index int) View { return c.viewWith(index, c.readOrConfirm) }

// viewWith returns the view that read fills in. Concurrent callers share one read, so a node that hangs gets no second request.
func (c *Cluster) viewWith(index int, read func(context.Context, *View) error) View {
	e := c.endpoints[index]
	shared, _, _ := e.reading.Do("", func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), viewTimeout)
		defer cancel()

		began := time.Now()
		v := View{Client: e.client, index: index}
		err := read(ctx, &v)
		if err == nil {
			err = c.note(v)
		}
		if err != nil {
			f := explain(ctx, e.client, err)
			if pve.IsKind(err, pve.TLS) {
				c.trust.examine(ctx, f)
			}
			v = View{Client: e.client, index: index, Err: f}
		}
		e.pace.note(v, time.Since(began))
		e.lacksQuorum.Store(!v.isQuorateMember())
		c.noteURL(v)
		return v, nil
	})
	return shared.(View)
}

func (v *View) read(ctx context.Context) (err error) {
	if v.Members, err = v.Client.ClusterStatus(ctx); err != nil {
		return err
	}
	if len(v.Members.Nodes) == 0 {
		return errors.New("/cluster/status lists no node")
	}
	if v.Members.Name != "" {
		v.Quorate = v.Members.Quorate
		return nil
	}

	// A member whose pmxcfs has not reached corosync since its start answers like a standalone node. Only corosync.conf tells them apart.
	configured, err := pve.ReadRing(ctx, v.Client)
	v.Quorate = len(configured) == 0
	return err
}

// note remembers the name of the cluster, and returns an error for a node outside of it. A node that was removed from the cluster still
// accepts the token, and its own quorum would hide a loss of the cluster's.
func (c *Cluster) note(v View) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.name = cmp.Or(c.name, v.Members.Name)
	isNameKnown := v.Members.Name != "" || v.isStandalone()
	e := c.endpoints[v.index]
	e.foreign = nil
	if isNameKnown && v.Members.Name != c.name {
		e.foreign = &Failure{
			Address: v.Client.Address(),
			Cause:   fmt.Sprintf("%s is not a member of the cluster %s, which another URL has", v.Members.Node, c.name),
			advice:  toDo("give only URLs of one cluster, and restart the exporter: " + ownExporter),
		}
		return e.foreign
	}

	// A slow node with quorum can answer after a choice has ended. Ask it first next time.
	if v.isQuorateMember() && c.endpoints[c.first].lacksQuorum.Load() {
		c.first = v.index
	}
	return nil
}
