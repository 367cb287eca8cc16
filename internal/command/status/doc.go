// Package status reads the state of a cluster from its API, and over SSH from its exporters and pagers. internal/cluster judges it.
// On a node, ReadLocal gets the verdict from the exporter instead. The package changes nothing. Its goroutines end before Read returns.
package status
