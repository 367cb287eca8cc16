// Package report is `quorate report`. It writes one text for a post-mortem or a forum post: the journals of all nodes as one timeline, and
// the state, versions and configuration of the cluster.
//
// Collect reads over SSH, from all nodes at the same time, and needs neither quorum nor Prometheus. Each part that it cannot read becomes a
// gap: a line in the first section of the text. Its goroutines have ended when it returns.
//
// A Report holds the data as it was read, including secrets. Text and Gaps remove them, because only then are the secrets of all nodes
// known.
package report
