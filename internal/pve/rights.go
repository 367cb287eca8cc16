package pve

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	proxmox "github.com/luthermonson/go-proxmox"
)

// A Right is a privilege on a path that the exporter needs.
type Right struct {
	Privilege string
	Path      string // of the ACL
	Metrics   string // the metrics that are missing or incomplete without the privilege
}

// String names the privilege, and what is missing without it.
func (r Right) String() string {
	return fmt.Sprintf("no %s on %s: these metrics are missing or incomplete: %s", r.Privilege, r.Path, r.Metrics)
}

// Rights returns the privileges that the metrics of a whole cluster need. The role PVEAuditor on / has them all.
func Rights() []Right {
	return []Right{
		{"Sys.Audit", "/", "pve_cluster_info, pve_node_info, pve_up of the cluster and of nodes, pve_ha_*, pve_not_backed_up_*, pve_qdevice_*, " +
			"pve_vm_migrate_*, pve_task_*"},
		{"Sys.Audit", "/nodes", "pve_cpu_usage_ratio, pve_memory_* and pve_uptime_seconds of nodes"},
		{"VM.Audit", "/vms", "pve_guest_info, pve_up and pve_ha_state of guests, pve_lock_state, pve_onboot_status, pve_replication_*"},
		{"Datastore.Audit", "/storage", "pve_storage_info, pve_storage_shared, pve_disk_size_bytes and pve_disk_usage_bytes of storages"},
	}
}

// MissingRights returns the entries of Rights that the token or user does not have. A privilege that an ACL gives only below the path, such
// as on /vms/100, counts as missing, because the API then leaves out some rows.
func (c *Client) MissingRights(ctx context.Context) (missing []Right, err error) {
	var held proxmox.Permissions
	err = c.sendAndCount(ctx, http.MethodGet, "/access/permissions", func(ctx context.Context) (err error) {
		held, err = c.library.Permissions(ctx, nil)
		if err == nil && held == nil {
			return errNoData
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(Rights(), func(r Right) bool { return hasPrivilege(held, r.Path, r.Privilege) }), nil
}

// TokenID returns USER@REALM!NAME of the client's API token, or "" if it uses none.
func (c *Client) TokenID(ctx context.Context) (string, error) {
	login, err := c.transport.auth.credential(ctx)
	id, _, _ := strings.Cut(login.token, "=")
	return id, err
}

// TokenExpiry returns when the API token of the client expires, or its user if that is earlier: Proxmox VE rejects the token after
// either time. The time is zero if neither expires, or if the client uses no token.
func (c *Client) TokenExpiry(ctx context.Context) (time.Time, error) {
	id, err := c.TokenID(ctx)
	if err != nil {
		return time.Time{}, err
	}
	user, name, isToken := strings.Cut(id, "!")
	if !isToken {
		return time.Time{}, nil
	}

	// The library's own call for a user would panic on a reply without data.
	var account proxmox.User
	err = c.Get(ctx, "/access/users/"+url.PathEscape(user), &account)

	var earliest time.Time
	for _, expire := range []int{account.Tokens[name].Expire, account.Expire} {
		if at := time.Unix(int64(expire), 0); expire > 0 && (earliest.IsZero() || at.Before(earliest)) {
			earliest = at
		}
	}
	return earliest, err
}

// hasPrivilege returns whether held has a privilege on a path. Proxmox VE lists only the well-known paths and those with an ACL. A path
// that is not listed inherits from its nearest listed parent. The value of a privilege in held says whether it propagates to the paths
// below.
func hasPrivilege(held proxmox.Permissions, path, privilege string) bool {
	if privileges, listed := held[path]; listed {
		_, ok := privileges[privilege]
		return ok
	}
	for path != "/" {
		path = path[:max(strings.LastIndexByte(path, '/'), 1)] // its parent
		if privileges, listed := held[path]; listed {
			return bool(privileges[privilege])
		}
	}
	return false
}

// A User is a user of Proxmox VE, with its API tokens.
type User struct {
	ID      string  `json:"userid"`
	Comment Text    `json:"comment" allow:"null"`
	Tokens  []Token `json:"tokens" allow:"null"`
}

// UnmarshalJSON refuses wrong values.
func (u *User) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, u) }

// A Token is an API token of a user, without its secret.
type Token struct {
	ID      string `json:"tokenid"`
	Comment Text   `json:"comment" allow:"null"`
	Expire  Int    `json:"expire" allow:"null"`  // seconds since 1970, 0: never
	PrivSep Bool   `json:"privsep" allow:"null"` // privilege separation: the token has only the privileges that are granted to it
}
