// Package watch follows a Proxmox VE cluster over time for the exporter. It finds what a single read cannot show: ended tasks,
// and backups that have failed or are due.
//
// # Input and output
//
//   - TaskWatch reads the task lists and task logs of this node. The result is TaskCounts, and the BackupRuns.
//   - ScheduleWatch reads the backup jobs and the guests in /etc/pve. The result is a GuestSchedule for each guest of this node.
//   - BackupTracker compares the BackupRuns with the jobs and guests. The result is FailedBackups.
//   - FailoverWatch reads the HA configuration and what each node provides. The result is a pve.Failover, the input of the forecast
//     that says where each guest could restart.
//   - ClusterWatch is for an exporter with only a token. It has a TaskWatch and a BackupTracker for each node, which read the API in
//     place of files. The result is a ClusterView. It converts the times of tasks to our clock, but judges backups by the node's.
//     It also reads a pve.Failover, in place of a FailoverWatch.
//   - WatchRights logs which permissions the API token lacks.
//
// # Goroutines
//
// The caller owns the loops: it starts WatchRights and the Run method of each watch, and they end with their context.
// TaskWatch also reads when a scrape calls it; a source.Flight lets only one read run at a time. BackupTracker has no loop: its owner
// calls Update, and stores the result of Memory.
//
// The guests of a node are not judged while the read of its tasks waits. So ClusterWatch makes each other request in the background, in
// steps that do not wait for each other.
//
// # Words
//
//   - A run is one backup task that has ended. A failure of a backup is open until a later run saves the guest, or the backup is
//     not needed any more.
//   - A need is something that a guest requires of its node, such as a bridge or a device. The questions list what has to be read from
//     the nodes to check the needs, and the offers are the answers.
package watch
