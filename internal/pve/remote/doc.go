// Package remote reads a Proxmox VE cluster from a machine that is not one of its nodes, with an API token and the URLs of some nodes.
//
// Each node answers with its own view. A node without quorum repeats what it knew before the loss, and shows the others as offline. So
// each read first chooses a node (Cluster.Choose), and one with quorum counts. In a healthy cluster, only one URL gets the requests
// about the cluster, and Cluster.Run checks the others in turn. A request for one node goes to the URL of that node, if it has one.
//
// A view comes from /cluster/status. While nothing changes, a choice only confirms the last view with the requests that a scrape
// needs anyway. They show the answering node, its quorum and the online nodes, so these are never old.
//
// A URL that does not work has a Failure. Its advice depends on the other URLs too, and Cluster.Run logs it in one line for all of them.
//
// A request for a node's view can outlast the read that started it, by at most viewTimeout. One for the resources ends with the deadline
// of that read. Cluster.Run ends all requests when it returns.
package remote
