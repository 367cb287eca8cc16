// Package maintenance empties a node, and lets its guests return. It saves which guests ran in the cluster file system, so that
// any node can continue after an interrupt. The rolling update uses it for each node that reboots.
package maintenance
