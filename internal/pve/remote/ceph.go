package remote

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// slowCephRequest is the time after which a request for Ceph raises the doubt whether the pvedaemon of the chosen node works.
// The pace of that node adds to it.
const slowCephRequest = time.Second

// A CephAPI sends the requests for one read of Ceph, one after the other. They share one choice of a node, until a request fails.
type CephAPI struct {
	cluster   *Cluster
	view      View
	hasFailed bool // the last request
}

// CephAPI returns the API of the chosen node, and the members as that node reports them.
func (c *Cluster) CephAPI(ctx context.Context) (*CephAPI, pve.Members, error) {
	choice, err := c.Choose(ctx)
	return &CephAPI{cluster: c, view: choice.View}, choice.Members, err
}

// Reply returns the body of the reply to a GET. After an error, the next request goes to another URL if one works. That is not so if
// Proxmox VE answers that Ceph is absent or silent, because the URL has worked then.
func (a *CephAPI) Reply(ctx context.Context, path string) ([]byte, error) {
	if a.hasFailed {
		a.chooseNext()
	}

	body, err := a.send(ctx, path)
	a.hasFailed = err != nil && !pve.CephAbsent(err) && !pve.CephSilent(err)
	if a.hasFailed {
		a.cluster.avoid(a.view)
	}
	return body, err
}

// send sends a request to the chosen node. A confirmed view does not show that its pvedaemon hangs. So if the answer is slow, send reads
// /cluster/status there, and gives up if another URL wins that choice. The scrape then still has time to read Ceph.
func (a *CephAPI) send(ctx context.Context, path string) ([]byte, error) {
	view := a.view
	if !view.isConfirmed() {
		return view.Client.Reply(ctx, path)
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	doubt := time.AfterFunc(slowCephRequest+a.cluster.endpoints[view.index].pace.twice(), func() {
		a.cluster.markFailure()
		if choice, err := a.cluster.newChoice(view.index); err == nil && choice.Quorate && choice.index != view.index {
			cancel()
		}
	})
	defer doubt.Stop()

	return view.Client.Reply(ctx, path)
}

// chooseNext makes a new choice that begins with the next URL. Choose would repeat its recent choice. A node without quorum is not taken,
// because it shows the others as offline.
func (a *CephAPI) chooseNext() {
	next := (a.view.index + 1) % len(a.cluster.endpoints)
	if next == a.view.index {
		return
	}

	if choice, err := a.cluster.newChoice(next); err == nil && choice.Quorate {
		a.view = choice.View
	}
}
