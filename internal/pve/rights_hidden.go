package pve

import (
	"cmp"
	"context"
	"slices"
	"strings"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/text/shellquote"
)

// noAccessRole cancels all other roles on its path.
const noAccessRole = "NoAccess"

// A HiddenPath is a guest, storage, pool or node that an entry of the ACL hides from the token, although the token has its rights on /.
type HiddenPath struct {
	Path   string   // such as /vms/100
	Repair []string // the commands that make it visible
}

// HiddenPaths returns the paths that the ACL hides from the client's API token, sorted. The result is empty if the token may not read
// the ACL, which needs Sys.Audit on /access.
//
// The API reports no error for such a path. It leaves out its rows, and /access/permissions leaves out each path without privileges.
func (c *Client) HiddenPaths(ctx context.Context) ([]HiddenPath, error) {
	token, err := c.TokenID(ctx)
	if err != nil {
		return nil, err
	}
	view, err := ReadTokenView(ctx, c, token)
	return view.Hidden, err
}

// A TokenView says which objects the lists of the API leave out for a token.
type TokenView struct {
	Lacks  []string // the missing privileges, such as "VM.Audit on /vms"
	Hidden []HiddenPath
}

// ReadTokenView reads the rights of the token with which api logs in. token is its USER@REALM!NAME.
func ReadTokenView(ctx context.Context, api API, token string) (view TokenView, err error) {
	acl, err := Read[[]proxmox.ACL](ctx, api, "/access/acl")
	if err != nil {
		return view, err
	}
	held, err := Read[proxmox.Permissions](ctx, api, "/access/permissions")
	if err != nil {
		return view, err
	}

	forBridges := Right{Privilege: "SDN.Audit", Path: "/sdn"} // PVE::API2::Network lists no bridge without it
	for _, r := range append(Rights(), forBridges) {
		if !hasPrivilege(held, r.Path, r.Privilege) {
			view.Lacks = append(view.Lacks, r.Privilege+" on "+r.Path)
		}
	}
	view.Hidden = hiddenPaths(acl, held, token)
	return view, nil
}

func hiddenPaths(acl []proxmox.ACL, held proxmox.Permissions, token string) []HiddenPath {
	entries := map[string][]proxmox.ACL{}
	for _, entry := range acl {
		if mayApplyTo(entry, token) && lacksPrivilege(entry, held) {
			entries[entry.Path] = append(entries[entry.Path], entry)
		}
	}

	var all []HiddenPath
	for path, causes := range entries {
		all = append(all, HiddenPath{Path: path, Repair: repairsFor(causes, token)})
	}
	slices.SortFunc(all, func(a, b HiddenPath) int { return cmp.Compare(a.Path, b.Path) })
	return all
}

// mayApplyTo reports whether an entry is for a token, for its user, or for a group. The members of the group need not be known, because
// the permissions show whether the entry has an effect.
func mayApplyTo(entry proxmox.ACL, token string) bool {
	user, _, _ := strings.Cut(token, "!")
	return entry.Type == "group" || entry.UGID == user || entry.UGID == token
}

// lacksPrivilege reports whether the path of an entry lacks the privilege that its metrics need. held has each path of the ACL on which the
// token has any privilege.
func lacksPrivilege(entry proxmox.ACL, held proxmox.Permissions) bool {
	// NoAccess on a pool hides its guests and storages. Other roles on a pool only add privileges.
	if isAtOrBelow(entry.Path, "/pool") {
		reachesPools := entry.Path != "/pool" || bool(entry.Propagate)
		return entry.RoleID == noAccessRole && reachesPools && len(held[entry.Path]) == 0
	}

	for _, right := range Rights() {
		isOnlyForParent := entry.Path == right.Path && !bool(entry.Propagate)
		if right.Path == "/" || isOnlyForParent || !isAtOrBelow(entry.Path, right.Path) {
			continue
		}
		_, has := held[entry.Path][right.Privilege]
		return !has
	}
	return false
}

func isAtOrBelow(path, parent string) bool {
	return path == parent || strings.HasPrefix(path, parent+"/")
}

// repairsFor returns the commands that give a token its rights on the path of some entries. They never change the entry of a group,
// because that would give rights to its other members. An entry for the user replaces those of its groups.
func repairsFor(entries []proxmox.ACL, token string) []string {
	user, _, _ := strings.Cut(token, "!")
	var deletions, grants []string
	for _, entry := range entries {
		who := " --users " + shellquote.Word(user)
		if entry.Type == "token" {
			who = " --tokens " + shellquote.Word(token)
		}

		path := shellquote.Word(entry.Path)
		if entry.RoleID == noAccessRole && entry.Type != "group" {
			deletions = append(deletions, "pveum acl delete "+path+" --roles "+noAccessRole+who)
		} else {
			grants = append(grants, "pveum acl modify "+path+" --roles PVEAuditor"+who)
		}
	}

	commands := grants
	if len(deletions) > 0 { // no grant has an effect beside NoAccess
		commands = deletions
	}
	slices.Sort(commands)
	return slices.Compact(commands)
}
