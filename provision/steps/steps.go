// Package steps has the steps of all commands that plan and then apply. Each one is an engine.Step. It reads the cluster, compares
// it with what is wanted, and returns the changes. The name of a file says which job it belongs to:
//
//   - setup_*: the exporter, its token and the pager, for `quorate setup` and `quorate pager install`, and their removal.
//   - replace_*: `quorate osd replace`, `quorate node add` and `quorate node remove`.
//   - The others build what the cluster file describes (repositories, network, join, Ceph, storages, guests), or serve all jobs.
//
// Settings that are not in the file are not compared. An object that an earlier step is going to create counts as missing, so
// a plan for new machines is complete.
package steps

import "github.com/quorate/quorate/provision/engine"

// All returns the steps of `quorate provision apply`, in their order.
func All(e *Env) []engine.Step {
	return []engine.Step{
		Repositories(e), Upgrade(e), Hosts(e), Network(e), Watchdog(e), ClusterCreate(e), Join(e), QDevice(e), Options(e),
		InstallCeph(e, e.Spec.CephNodes()), CephInit(e), Monitors(e), Managers(e), OSDs(e), Racks(e), CephConfig(e), Pools(e), MetadataServers(e),
		Filesystems(e), Storages(e), Access(e), Guests(e), HA(e), Backup(e), Exporter(e), InstallPager(e),
	}
}
