// Package status implements `quorate status`. It reads the state of a cluster, lets package cluster judge it, and returns a Report, which
// can be printed as text or as JSON. It changes nothing.
//
// Read asks each node: it reads the API of one node with quorum, the reader, and then the exporter and the pager of each node over SSH.
// ReadLocal is the shortcut on a node of the cluster: it gets the finished verdict from the local exporter.
//
// A value that could not be read is "unknown" if the health depends on it, and then makes the cluster unhealthy. Other such values are
// only listed as "not read".
//
// Read queries nodes and guests in parallel. Its goroutines end before it returns.
package status
