package pve

import (
	"context"
	"net/http"
	"net/url"

	proxmox "github.com/luthermonson/go-proxmox"
)

// NodePath returns the path /nodes/NODE/REST. The API forwards a request for it to that node, so the request fails with NodeUnreachable
// while the node is down.
func NodePath(node, rest string) string { return "/nodes/" + url.PathEscape(node) + "/" + rest }

// A Subscription is the support contract of a node.
type Subscription = proxmox.Subscription

// Subscription reads the subscription of a node.
func (c *Client) Subscription(ctx context.Context, node string) (Subscription, error) {
	var found Subscription
	err := c.sendAndCount(ctx, http.MethodGet, NodePath(node, "subscription"), func(ctx context.Context) error {
		s, err := c.library.NodeRef(url.PathEscape(node)).Subscription(ctx)
		if err != nil {
			return err
		}
		if s.Status == "" { // the library returns no error for a reply without data
			return errNoData
		}
		found = *s
		return nil
	})
	return found, err
}

// A ReplicationJob is a storage replication job. Times are in seconds since 1970, 0 for never.
type ReplicationJob struct {
	ID        string `json:"id"` // VMID-NUMBER
	Type      string `json:"type"`
	Source    string `json:"source"`
	Target    string `json:"target"`
	Guest     Int    `json:"guest"`
	Duration  Float  `json:"duration"` // seconds of the last sync
	LastSync  Int    `json:"last_sync"`
	LastTry   Int    `json:"last_try"`
	NextSync  Int    `json:"next_sync"`
	FailCount Int    `json:"fail_count"` // since the last successful sync
	Disable   Bool   `json:"disable"`
	Removal   Text   `json:"remove_job"` // not empty if the job is about to be deleted
}

func (*ReplicationJob) optionalFields() []string {
	return []string{"duration", "last_sync", "last_try", "next_sync", "fail_count"}
}

// check marks impossible numbers, such as negative times, as not known. It reports whether the job has its ID.
func (j *ReplicationJob) check() bool {
	forgetNegative(&j.LastSync, &j.LastTry, &j.NextSync, &j.FailCount)
	forgetImpossible(&j.Duration)
	return j.ID != ""
}

// Replication reads /nodes/NODE/replication. Do not call it without quorum: the node waits ten seconds for a lock, and
// one of its three workers hangs meanwhile.
func (c *Client) Replication(ctx context.Context, node string) ([]ReplicationJob, error) {
	return readSharedList(ctx, c, NodePath(node, "replication"), (*ReplicationJob).check)
}

// ReadReplication is Client.Replication for any API.
func ReadReplication(ctx context.Context, api API, node string) ([]ReplicationJob, error) {
	return readAllRows(ctx, api, NodePath(node, "replication"), (*ReplicationJob).check)
}
