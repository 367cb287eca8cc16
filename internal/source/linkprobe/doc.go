// Package linkprobe measures the round-trip time and the packet loss to each peer on each corosync link.
//
// corosync's own latency is a mean over up to 2048 heartbeats, which hardly changes. So the exporters send UDP packets to
// each other, once per second. If no exporter runs on the peer, they send ICMP echo requests.
//
//	nodelist ─ Prober.Run ─┬─ peerLink for each peer and link ─ Observer
//	                       └─ responder for each own ring address
//
// A peer is another node of the cluster. A peer link is the connection to one peer on one corosync link. A round is the probes of one
// interval on a peer link. Each round counts loss for one protocol only, which is chosen before the round. The peer must have answered that
// protocol at least once, so that a firewall does not look like packet loss.
//
// A ReachProber is independent of the Prober. It takes the paths to the peers on the networks of Ceph, and reports for each path
// whether small packets and full-size packets, which have the size of the MTU, are answered.
//
// Prober.Run owns its goroutines and waits for them. ReachProber.Measure starts a goroutine for each path, and ReachProber.Wait waits
// for them.
package linkprobe
