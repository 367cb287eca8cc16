// Package chaos tests the product with faults that it invents. docs/dev/chaos.md says how to run it.
//
// A seed gives a plan: a cluster, and overlapping faults, repairs and normal work (plan.go, actions.go). A world plays the plan in steps
// of five seconds (world*.go). The truth notes each unplanned trouble, and the facts that sentences are about (truth.go,
// facts.go). These files know nothing of the product.
//
// The product watches that world. The real collectors read it as the daemons of a node would report it (sources*.go, exporter.go). Each
// pager is a monitor (monitor.go): the rules run in the engine of Prometheus (prometheus.go), the routes and inhibition rules in a model
// of Alertmanager (alertmanager.go), and the real relay writes the messages. The page, `quorate status`, the queries of the dashboard and
// `quorate history` read the same sources (views*.go).
//
// The checks go in both directions. Each trouble must be reported (messages.go, views*.go), and each report must be true (claims.go,
// forms*.go, assertions.go) and complete (omissions.go). exemptions*.go has each time in which no message can come. A check gives each
// violation its effect on the user, and that has a class (violation.go).
//
// A sequence runs in one bubble of testing/synctest, and opens no socket.
//
// A Demo (demo*.go) is the same world and the same product in real time, with the faults that a person chooses, and without the checks.
package chaos
