// Package statuspage shows the verdict of one exporter: as the status page, as the answer for `quorate status`, and as
// the story for the relay. It only presents what package verdict has judged. Package server has the routes and limits.
//
// # A request
//
// readState scrapes the collectors and adds what the pager reports. The status page takes the last scrape instead, if that is recent.
// newView turns the state and the pager's history into a view, and the template writes the view as HTML. Style and script are inside the
// page. An address in the query selects the page of one guest, node, storage or pool, or that of the availability. These have the same
// header, and show the judgements of the same view. Charts are drawn here, as SVG; the script only shows the values under the pointer.
//
// The forms of the page post to the page itself. Package silences does what they ask for.
//
// The package has no background work. A request waits for the goroutines that it starts.
//
// # Words
//
//   - The pager is the Prometheus, Alertmanager and relay that Quorate installs on some nodes. The relay sends the notifications.
//   - The state is what one node has read about the cluster. That node is the reader. The verdict is the list of problems (broken now)
//     and risks (broken at the next failure) that follows from a state.
//   - A story is the part of the verdict that the relay adds to the notification about an alert.
//   - An operation is a long command that changes the cluster, such as a rolling update.
//   - The status page has a header with the verdict, tiles with one summary each, cards that answer the questions of an ordinary
//     morning, a diagram of the nodes, and tables.
package statuspage
