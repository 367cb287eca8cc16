// Package operation has what all operations on a running cluster share: the Cluster with its reads and its lock, events, the checks
// that refuse an operation, errors and exit codes, time budgets and probes.
//
// An operation calls Cluster.Begin, which takes the cluster lock and reads the state. It collects Reasons from its checks, and returns
// the error of Refuse before its first change. After that change, it wraps each error with Unfinished.
//
// The words of this package:
//   - A reader is the node whose API answers a request. It is usually a node with quorum, cluster.State.SourceNode.
//   - The forecast is the judgement of internal/cluster/forecast on what happens if a node or an OSD fails.
//   - An accepted risk is one that the user has named with --accept, so that it does not refuse the operation.
//
// Only a probe keeps goroutines after a call has returned. They end with the function that its Watch returns.
package operation
