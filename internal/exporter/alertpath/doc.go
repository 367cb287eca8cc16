// Package alertpath watches the way of an alert from the exporter to a person: the scrape, Prometheus with its storage and its rules, and
// Alertmanager with its route. Prometheus reports a dead exporter, but no alert can report these.
//
// A [Watch] is the only judge of that way. The status page and `quorate check` print its [Fault]. It sends a fault that lasts, and its end,
// to the addresses of `quorate connect`. Without such addresses, it posts an alert to Alertmanager. It sends nothing else.
//
// A Watch does nothing until a Prometheus has scraped the exporter once. Of a Prometheus and an Alertmanager that `quorate connect` has
// not set up, it judges only what it has seen working, because a proxy or a firewall can hide the rest from this machine.
//
// [Watch.Run] is the only goroutine.
package alertpath
