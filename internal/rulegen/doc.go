// Package rulegen generates the rule files in alerts/rules from alerts/source. docs/dev/alerts.md describes that format.
//
// The source and the [Settings] go in, and files for any Prometheus come out. The package does no I/O. It does not parse PromQL, because
// the parser would add much to the memory of the exporter. Instead, tests check its results with the parser of Prometheus.
package rulegen
