// Package report is `quorate report`: one text for a post-mortem or a forum post, with the journals of all nodes as one timeline,
// and with state, versions and configuration.
//
// Collect reads over SSH, from all nodes at the same time, and needs neither quorum nor Prometheus. Each part that it cannot read
// becomes a gap, which the text names first. Its goroutines have ended when it returns.
//
// A Report holds what was read, with secrets. They are removed in Text and Gaps, when the secrets of all nodes are known.
package report
