// Package pvepage makes the page /pve of the exporter, the drop-in replacement for prometheus-pve-exporter.
//
// /pve?target=&module=&cluster=&node= works as in prometheus-pve-exporter and reads its pve.yml, so that its users only change an
// address in Prometheus. Three things differ. Targets must be on a list, because the exporter sends its API token to them. If a part
// of the data cannot be read, the response contains the rest, not status 500. And a scrape ends at the time limit of its request.
//
// Load reads the logins, and ParseTargets the list of targets. A Page keeps one API client for each login and target
// until Close. It has no background work.
package pvepage
