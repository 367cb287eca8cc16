// Package forecast says what would happen to a cluster.State after a failure. It gives one answer to each of these
// questions:
//
//   - Does the cluster survive the loss of nodes or OSDs, and do its guests start elsewhere? See Of, NodeLoss and Losses.
//   - May an operation start, and may it take this node down? See Obstacles and PlannedLoss.
//   - Which guests have to stay on a node in maintenance mode? See MustStay.
//   - Can this guest move to that node? See StartOn, RuleAgainst and MemoryObstacles.
//   - What would the guests be able to do with another configuration? See ProspectsOf.
//   - Has Ceph room to rebuild lost copies? See RebuildsAfter and WorstRebuilds.
//   - What will HA do with the guests of a node that is already lost? See Outlooks.
//
// A loss is judged in two steps. First come quorum, Ceph and the HA manager. Then the failover is simulated: the HA manager
// chooses a node for each guest, and the guest's needs are compared with what that node has. What was not read makes the
// answer unknown. The functions whose names end in Risks turn the answers into risks for the verdict.
//
// The package does no I/O and starts no goroutines.
//
// # Terms
//
//   - A Loss is the forecast for the whole cluster, and a Guest that for one guest.
//   - An Issue is a reason why a guest would not start.
//   - A target is a node on which HA can start a guest, and an attempt is the simulated start there.
//
// Package cluster has the other terms.
package forecast
