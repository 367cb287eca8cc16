// Package metricname has the names of the exporter's metrics that Go code reads back, from a scrape or from Prometheus.
//
// The package collector describes each of these metrics with its constant, and the readers use the same constant, so the compiler
// finds a misspelled name. A constant is the name of its metric in camel case, without the prefix quorate_, and with Timestamp for
// _timestamp_seconds. docs/reference/metrics.md has the labels and the exact meaning of each metric.
//
// A metric needs no constant if only the package collector reads it, by the Name of its Family. Dashboards and queries that combine
// several metrics spell the names out, so that they read as PromQL.
//
// [Names] say under which jobs and prefix a Prometheus stores these metrics, and rewrite a query for them.
package metricname
