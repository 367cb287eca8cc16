// Package server is the HTTP server of the exporter: /metrics, /ceph, /pve, /prometheus, /alerts, /story, /-/healthy, /-/ready,
// /-/scraped, /-/alert-path, /-/status, /runbooks/, /docs/ and the status page at /. It has the routes, and the limits for connections, logins, time
// and memory. Package statuspage makes the content of /, /story and /-/status, and package pvepage that of /pve.
// The only request that changes anything is a POST to /, for a silence. It needs the login, and must come from the page.
//
// # A scrape
//
// New routes a scrape to a sharedPage, which reads the time limit of the request and renders the page once for all equal requests
// that arrive at the same time. metricsPage runs the collectors and writes their metrics. A sendLimiter sends the response. TLS, basic
// authentication and socket activation are those of exporter-toolkit.
//
// The package has no background work. Serve owns the goroutine that listens. Each shared response is rendered in a goroutine of its
// own, under the time limit of the request that started it.
package server
