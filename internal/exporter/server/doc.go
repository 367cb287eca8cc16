// Package server is the HTTP server of the exporter: /metrics, /ceph, /pve, /prometheus, /alerts, /story, /-/healthy, /-/ready,
// /-/scraped, /-/status, /runbooks/, /docs/ and the status page at /. Its data comes from a collector.Exporter, the pager and the API
// of Proxmox VE.
//
// # A scrape
//
// New routes a scrape to a sharedPage, which reads the time limit of the request and renders the page once for all equal requests
// that arrive at the same time. metricsPage runs the collectors and writes their metrics. A sendLimiter sends the response. TLS, basic
// authentication and socket activation are those of exporter-toolkit.
//
// The package has no background work. Serve owns the goroutine that listens. Each shared response is rendered in a goroutine of its
// own, under the time limit of the request that started it.
//
// # /pve
//
// /pve?target=&module=&cluster=&node= works as in prometheus-pve-exporter and reads its pve.yml, so that its users only change an
// address in Prometheus. Three things differ. Targets must be on a list, because the exporter sends its API token to them. If a part
// of the data cannot be read, the response contains the rest, not status 500. And a scrape ends at the time limit of its request.
//
// # Words
//
//   - The pager is the Prometheus, Alertmanager and relay that Quorate installs on some nodes. The relay sends the notifications.
//   - The state is what one node has read about the cluster. That node is the reader. The verdict is the list of problems (broken now)
//     and risks (broken at the next failure) that follows from a state.
//   - Facts are the metrics of one scrape, for lookup by name.
//   - A story is the part of the verdict that the relay adds to the notification about an alert.
//   - An operation is a long command that changes the cluster, such as a rolling update.
//   - The status page has a header with the verdict, tiles with one summary each, cards that answer the questions of an ordinary
//     morning, a diagram of the nodes, and tables.
package server
