package pbs

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// A Location is where the backups of a storage are.
type Location struct {
	Server    Server
	Datastore string
	Namespace string // "" for the root
}

// ACLPath returns the path on which a token needs its right.
func (l Location) ACLPath() string { return path.Join("/datastore", l.Datastore, l.Namespace) }

// A Storage is a storage of the type pbs.
type Storage struct {
	Name string
	Location
	Fingerprint string // of the server's certificate; "" if a CA of the system has signed that
	IsDisabled  bool
}

// ReadStorages returns the storages of a cluster that are on a Proxmox Backup Server, ordered by name. The node answers from storage.cfg.
func ReadStorages(ctx context.Context, api pve.API) (all []Storage, _ error) {
	byName, err := pve.Storages().ByName(ctx, api)
	if err != nil {
		return nil, fmt.Errorf("read the storages: %w", err)
	}

	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if s := byName[name]; s.Type == "pbs" {
			at := Location{Server: NewServer(s.Server, s.Rest["port"]), Datastore: s.Datastore, Namespace: s.Namespace}
			all = append(all, Storage{Name: name, Location: at, Fingerprint: s.Fingerprint, IsDisabled: s.Disabled.V})
		}
	}
	return all, nil
}

// ByServer groups the enabled storages by their server.
func ByServer(all []Storage) map[Server][]Storage {
	groups := map[Server][]Storage{}
	for _, s := range all {
		if !s.IsDisabled {
			groups[s.Server] = append(groups[s.Server], s)
		}
	}
	return groups
}

// TokenID returns the ID that the token for a cluster gets. Each cluster has its own user, so that several can share a server.
func TokenID(cluster string) string { return "quorate-" + cluster + "@pbs!audit" }

// CreateCommands returns the commands that create a token on a server, and let it audit these storages of that server.
func CreateCommands(id string, storages []Storage) []string {
	user, name, _ := strings.Cut(id, "!")
	return slices.Concat(
		[]string{"proxmox-backup-manager user create " + shellquote.Word(user)},
		[]string{"proxmox-backup-manager user generate-token " + shellquote.Word(user) + " " + shellquote.Word(name)},
		GrantCommands(id, storages...))
}

// GrantCommands returns the commands that let a token audit some storages. A token has only those rights that its user has too.
func GrantCommands(id string, storages ...Storage) (commands []string) {
	user, _, _ := strings.Cut(id, "!")
	for _, s := range storages {
		for _, who := range []string{user, id} {
			command := "proxmox-backup-manager acl update " + shellquote.Word(s.ACLPath()) + " DatastoreAudit --auth-id " + shellquote.Word(who)
			if !slices.Contains(commands, command) {
				commands = append(commands, command)
			}
		}
	}
	return commands
}

// DeleteCommand returns the command that removes a token from its server.
func DeleteCommand(id string) string {
	user, name, _ := strings.Cut(id, "!")
	return "proxmox-backup-manager user delete-token " + shellquote.Word(user) + " " + shellquote.Word(name)
}
