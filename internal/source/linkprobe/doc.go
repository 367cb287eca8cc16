// Package linkprobe measures the round-trip time and the packet loss to each peer on each corosync link.
//
// corosync's own latency is a mean over up to 2048 heartbeats, which hardly changes. So the exporters send UDP packets to
// each other, once per second. If no exporter runs on the peer, they send ICMP echo requests.
//
//	nodelist ─ Prober.Run ─┬─ peerLink for each peer and link ─ Observer
//	                       └─ responder for each own ring address
//
// Loss is only counted with a protocol that was chosen before the probe, and that the peer has answered before. So a
// firewall does not look like packet loss.
//
// A ReachProber watches the networks of Ceph, with small and full-size packets.
//
// Run owns all goroutines and waits for them.
package linkprobe
