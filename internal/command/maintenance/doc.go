// Package maintenance moves all guests away from a node, and lets them return. Enable and Disable are the two commands; a rolling
// update calls them for each node that reboots.
//
// Before its first change, a maintenance saves the guests that run on the node as a GuestList in /etc/pve. So any node can continue
// after an interrupt, and can check at the end that these guests run again.
//
// The words of this package:
//   - A guest is left if it stays on the node because the user has named it with --leave. It is stopped for the work, and started
//     afterwards. HA ignores it meanwhile.
//   - A guest is stranded if it is off because its move has failed, and not because a person has stopped it.
//   - An HA reset takes a guest out of the HA state "error": it requests "disabled", and then "started".
//
// No goroutine outlives the call that has started it.
package maintenance
