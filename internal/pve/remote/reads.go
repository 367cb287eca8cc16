package remote

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// fromChosen calls read with the client of withLastChosen.
func fromChosen[T any](ctx context.Context, c *Cluster, read func(*pve.Client, context.Context) (T, error)) (value T, err error) {
	err = c.withLastChosen(ctx, func(client *pve.Client) (err error) {
		value, err = read(client, ctx)
		return err
	})
	return value, err
}

// fromView calls read with the view of the chosen node.
func fromView[T any](ctx context.Context, c *Cluster, read func(View) (T, error)) (T, error) {
	choice, err := c.chooseNode(ctx)
	if f, ok := errors.AsType[*Failure](err); ok && pve.IsKind(f, pve.Forbidden) {
		return read(View{Client: f.client}) // a token without Sys.Audit can still have the right to see guests
	}
	if err != nil {
		var none T
		return none, err
	}

	value, err := read(choice.View)
	if err != nil {
		c.avoid(choice.View)
	}
	return value, err
}

// Quorum returns whether a node that answers has quorum. That is not known while the choice is provisional.
func (c *Cluster) Quorum(ctx context.Context) (pve.Members, pve.Bool, error) {
	choice, err := c.Choose(ctx)
	return choice.Members, pve.Bool{V: choice.Quorate, Known: err == nil && !choice.Provisional}, err
}

// ClusterStatus returns the members, as the chosen node reports them.
func (c *Cluster) ClusterStatus(ctx context.Context) (pve.Members, error) {
	choice, err := c.Choose(ctx)
	return choice.Members, err
}

// Resources reads nodes, guests and storages. If the token lacks a privilege, it returns the rows that it can see, and an error.
// It does the same if the URLs belong to different clusters, because the rows may then be of the wrong one.
func (c *Cluster) Resources(ctx context.Context) ([]pve.Resource, error) {
	var rightsErr error
	all, err := fromView(ctx, c, func(v View) ([]pve.Resource, error) {
		all, err := v.readResources(ctx)
		if err == nil {
			c.rights.follow(all)
			rightsErr = c.rights.check(ctx, v.Client)
		}
		return all, err
	})

	c.mu.Lock()
	defer c.mu.Unlock()
	c.resourcesErr = cmp.Or(err, rightsErr)
	for _, e := range c.endpoints {
		c.resourcesErr = cmp.Or(c.resourcesErr, e.foreign)
	}
	return all, c.resourcesErr
}

// HA reads the state of the HA manager.
func (c *Cluster) HA(ctx context.Context) (pve.HA, error) {
	return fromView(ctx, c, func(v View) (pve.HA, error) {
		if v.isConfirmed() {
			return v.ha.ReadRest(ctx, v.Client, time.Now)
		}
		return pve.ReadHA(ctx, v.Client, time.Now)
	})
}

// versionLifetime is how long the version of a node is not read again. No alert depends on it.
const versionLifetime = 5 * time.Minute

type knownVersion struct {
	pve.Version
	client *pve.Client
	readAt time.Time
}

// Version returns the version of the chosen node.
func (c *Cluster) Version(ctx context.Context) (pve.Version, error) {
	return fromView(ctx, c, func(v View) (pve.Version, error) {
		if known := c.version.Load(); known != nil && known.client == v.Client && time.Since(known.readAt) < versionLifetime {
			return known.Version, nil
		}

		began := time.Now()
		version, err := v.Client.Version(ctx)
		if err == nil {
			c.version.Store(&knownVersion{Version: version, client: v.Client, readAt: began})
		}
		return version, err
	})
}

// NotBackedUp returns the guests that no enabled backup job includes.
func (c *Cluster) NotBackedUp(ctx context.Context) ([]pve.UncoveredGuest, error) {
	return fromChosen(ctx, c, (*pve.Client).NotBackedUp)
}

// QDevice reads the state of the quorum device. It sends no request if the checks of the URLs have found that there is none.
func (c *Cluster) QDevice(ctx context.Context) (map[string]pve.Text, error) {
	if c.lacksDevice() {
		return nil, nil
	}
	return fromChosen(ctx, c, (*pve.Client).QDevice)
}

// TokenExpiry returns when the API token expires, or the zero time.
func (c *Cluster) TokenExpiry(ctx context.Context) (time.Time, error) {
	return fromChosen(ctx, c, (*pve.Client).TokenExpiry)
}

// Subscription reads the subscription of a node.
func (c *Cluster) Subscription(ctx context.Context, node string) (pve.Subscription, error) {
	return fromChosen(ctx, c, func(client *pve.Client, ctx context.Context) (pve.Subscription, error) {
		return client.Subscription(ctx, node)
	})
}

// Replication reads the replication jobs of a node.
func (c *Cluster) Replication(ctx context.Context, node string) ([]pve.ReplicationJob, error) {
	return fromChosen(ctx, c, func(client *pve.Client, ctx context.Context) ([]pve.ReplicationJob, error) {
		return client.Replication(ctx, node)
	})
}

// Do implements pve.API. A request for one node goes to its own URL if that works, and each other to the chosen node.
func (c *Cluster) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	return c.route(ctx, path, func(ctx context.Context, client *pve.Client) error { return client.Do(ctx, method, path, params, out) })
}

// Reply implements pve.Replier with the same node as Do.
func (c *Cluster) Reply(ctx context.Context, path string) (reply []byte, err error) {
	err = c.route(ctx, path, func(ctx context.Context, client *pve.Client) (err error) {
		reply, err = client.Reply(ctx, path)
		return err
	})
	return reply, err
}

func (c *Cluster) route(ctx context.Context, path string, send sendFunc) error {
	if wasSent, err := c.sendDirectly(ctx, path, send); wasSent {
		return err
	}
	return c.withLastChosen(ctx, func(client *pve.Client) error { return send(ctx, client) })
}

// GetOnce is pve.Client.GetOnce with the node's own URL, or else with the node of the last scrape.
func (c *Cluster) GetOnce(ctx context.Context, path string, out any) error {
	send := func(ctx context.Context, client *pve.Client) error { return client.GetOnce(ctx, path, out) }
	if wasSent, err := c.sendDirectly(ctx, path, send); wasSent {
		return err
	}

	c.mu.Lock()
	client := c.last.Client
	c.mu.Unlock()

	if client == nil {
		return errors.New("no URL of the API answers")
	}
	return send(ctx, client)
}

// lastChoiceLifetime is a little longer than the usual time between two scrapes.
const lastChoiceLifetime = 20 * time.Second

// withLastChosen calls send with the node of the last scrape, if that had quorum and no such request has failed since. A new choice costs
// Proxmox VE more than most requests do.
func (c *Cluster) withLastChosen(ctx context.Context, send func(*pve.Client) error) error {
	c.mu.Lock()
	last := c.last
	isUsable := last.Quorate && time.Since(c.lastAt) < lastChoiceLifetime && c.lastAt.After(c.failedAt)
	c.mu.Unlock()

	if isUsable {
		// If the node has gone down since that scrape, the request was not sent, and another node gets it.
		err := c.noteFailure(send(last.Client))
		if !pve.IsKind(err, pve.Refused) && !pve.IsKind(err, pve.Dial) {
			return err
		}
	}

	choice, err := c.chooseNode(ctx)
	if err != nil {
		return err
	}
	return c.noteFailure(send(choice.Client))
}

// noteFailure records the time of an error, and returns the error. A path that an older release lacks says nothing about the node.
func (c *Cluster) noteFailure(err error) error {
	if err != nil && !pve.IsKind(err, pve.NotImplemented) {
		c.markFailure()
	}
	return err
}

// markFailure makes the next choice read /cluster/status.
func (c *Cluster) markFailure() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failedAt = time.Now()
}
