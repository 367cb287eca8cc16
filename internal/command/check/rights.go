package check

import (
	"context"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

const rightsItem = "rights of the token"

// checkHiddenPaths returns the item for a token that has all privileges on /. An entry of the ACL can still hide a path below. That is
// only a warning, because it may be intended.
func checkHiddenPaths(ctx context.Context, api *pve.Client) Item {
	hidden, err := api.HiddenPaths(ctx)
	if err != nil {
		return Item{rightsItem, Warning, "cannot check whether the ACL hides guests: " + err.Error(), "pveum acl list   # on a node"}
	}
	if len(hidden) == 0 {
		return Item{rightsItem, OK, "complete", ""}
	}

	var paths, commands []string
	for _, h := range hidden {
		paths = append(paths, h.Path)
		commands = append(commands, h.Repair...)
	}
	found := "the ACL hides " + human.ShortList(paths) + " from the token, so metrics and alerts are missing"
	return Item{rightsItem, Warning, found, strings.Join(commands, "; ") + "   # on a node"}
}
