// Package prom is the only client of Prometheus and Alertmanager. It also reads the state of the relay.
//
// A [Client] has the addresses of these programs, and returns their answers as Go types: query results, rules, alerts and silences.
// [Client.Problems] returns all that `quorate status` and the status page need. Most requests to Prometheus use client_golang.
//
// The programs of a pager listen only on the loopback address of their node. A command on another machine reaches them through SSH,
// with package remote. The exporter of a node without a pager uses a [Finder], which asks the exporters of the other nodes.
//
// The package has no background work: no goroutine of its own outlives a call.
//
// # Terms
//
//	pager    Prometheus, Alertmanager and the relay on one node
//	bundle   Quorate's rules and scrape jobs in the user's own Prometheus, where jobs and metrics can have other names
//	core     the alert rules of core.yaml, which record no series; the other shipped rules are the full set
//	problem  a series of quorate:problem:named: a current fault, whether or not its alert fires yet
//	sight    what the pager could read in the last minutes, which shows whether its alerts can be out of date
//	story    the list of current problems that an exporter supplies for a message
package prom
