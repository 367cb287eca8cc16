package check

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/pbs"
	"github.com/quorate/quorate/internal/text/metricname"
)

const backupServerLimit = 15 * time.Second

// checkBackupServers returns an item for each storage on a Proxmox Backup Server. It is silent if the API does not answer, which other
// items report. running can be nil.
func checkBackupServers(ctx context.Context, p exporter.Program, root *privsep.Client, api pve.API, running *Scrape) (items []Item) {
	const name = "tokens of PBS"
	tokens, err := exporter.PBSTokens(ctx, root)
	if err != nil {
		return []Item{pbsFileItem(name, err)}
	}
	storages, err := pbs.ReadStorages(ctx, api)
	if err != nil {
		return nil
	}

	for _, server := range tokens.Unused(storages) {
		items = append(items, Item{name, Warning, "no storage has the server " + string(server), "write the server as its storage names it, or remove its line"})
	}

	byServer := pbs.ByServer(storages)
	for _, server := range slices.Sorted(maps.Keys(byServer)) {
		if _, hasToken := tokens[server]; !hasToken {
			items = append(items, withoutPBSToken(ctx, p, api, byServer[server]))
			continue
		}
		found, _ := parallel.Map(byServer[server], func(s pbs.Storage) (Item, error) { return checkBackupStorage(ctx, s, tokens, running), nil })
		items = append(items, found...)
	}
	return items
}

func pbsFileItem(name string, err error) Item {
	if strings.Contains(err.Error(), "ermission denied") {
		return Item{name, Unknown, err.Error(), "sudo quorate check"}
	}
	return Item{name, Failed, err.Error(), ""}
}

// withoutPBSToken returns the item for the storages of a server that has no token. That is no fault, and one node with a token is enough.
func withoutPBSToken(ctx context.Context, p exporter.Program, api pve.API, storages []pbs.Storage) Item {
	server := string(storages[0].Server)
	members, _ := pve.ReadMembers(ctx, api) // without them, the user gets a general name
	id := pbs.TokenID(cmp.Or(members.Name, members.Node, "pve"))

	next := "then run `quorate connect --ask-pbs-token` here, or give the exporter --pbs.token-file"
	if !p.Sources.IsRemote() {
		next = "then write `" + server + " " + id + "=VALUE` into " + p.Sources.PBS.TokenFile + " on one node, with the mode 0600"
	}
	repair := strings.Join(pbs.CreateCommands(id, storages), "; ") + "   # on " + server + "; " + next
	return Item{"backups on " + server, Absent, `no token, so this exporter knows only "task OK"`, repair}
}

func checkBackupStorage(ctx context.Context, s pbs.Storage, tokens pbs.Tokens, running *Scrape) Item {
	ctx, cancel := context.WithTimeout(ctx, backupServerLimit)
	defer cancel()
	client := pbs.NewClient(s, tokens, nil)
	defer client.Close()

	name := "backups on " + s.Name
	id := tokens[s.Server].ID
	otherRights, err := client.Check(ctx)
	switch {
	case err != nil:
		return Item{name, Failed, err.Error(), pbs.Repair(err, s, id)}
	case running.failsToRead(s.Name):
		return Item{name, Failed, "available, but the last read of the running exporter has failed",
			"wait 3 minutes for its next attempt; if that fails too, its log has the error"}
	case otherRights != nil:
		return Item{name, Warning, "the token " + id + " also has " + strings.Join(otherRights, ", "), "use one with only the role DatastoreAudit"}
	}
	return Item{name, OK, id + " can audit " + s.ACLPath() + " on " + string(s.Server), ""}
}

// failsToRead reports whether the scrape shows that the read of a storage fails. s can be nil.
func (s *Scrape) failsToRead(storage string) bool {
	if s == nil {
		return false
	}
	for series := range s.Each(metricname.BackupStorageRead) {
		if series.Label("storage") == storage && pbs.Reason(series.Label("reason")).IsFailure() {
			return true
		}
	}
	return false
}

// RunningMetrics returns the metrics of the exporter that runs on this machine with the flags of p, or nil.
func RunningMetrics(ctx context.Context, p exporter.Program) collector.MetricSet {
	address, _, err := ownAddress(p.ListenAddresses()[0])
	if err != nil {
		return nil
	}
	if running, _ := exportersOf(p).Running(ctx, address, false); running != nil {
		return running.MetricSet
	}
	return nil
}
