package pvesim

import "time"

// The history of a node and its certificates: PVE::API2::Nodes and PVE::API2::Certificates.

// FillZFSCache sets the bytes in the cache of ZFS on node i. They count as used memory.
func (c *Cluster) FillZFSCache(i int, bytes int64) { c.update(func() { c.node(i).zfsCache = bytes }) }

func headroomCalls() map[string]handler {
	return map[string]handler{
		"GET /nodes/{node}/rrddata":           nodeHistory,
		"GET /nodes/{node}/certificates/info": listCertificates,
	}
}

// pressure returns the keys with the pressure of a node or a running guest, in percent.
func (c *Cluster) pressure() obj {
	if c.opt.Version == V84 {
		return nil
	}
	return obj{"pressurecpusome": 0.5, "pressureiosome": 1.5, "pressureiofull": 1, "pressurememorysome": 0, "pressurememoryfull": 0}
}

// nodeHistory returns the values of the last hour, whatever the timeframe. The last minute has no values yet.
func nodeHistory(q *call) any {
	n := first(q.c.nodes, func(n *node) bool { return n.name == q.str("node") })
	refuseIf(n == nil, 500, "RRD error: No such file or directory")

	now := q.c.now.Truncate(time.Minute).Unix()
	used := n.numbers()["mem"]
	rows := list{}
	for at := now - 59*60; at < now; at += 60 {
		row := obj{"time": at, "memtotal": n.spec.MemoryBytes, "memused": used}
		row = with(row, obj{"iowait": 0.02, "loadavg": 1.2, "swaptotal": 8 << 30, "swapused": 1 << 30, "netin": 90000, "netout": 70000})
		row = with(row, q.c.pressure())
		if q.c.opt.Version != V84 {
			row["arcsize"] = n.zfsCache
		}
		rows = append(rows, row)
	}
	return append(rows, obj{"time": now})
}

func listCertificates(q *call) any {
	row := func(name string, c *certificate) obj {
		leaf := c.tls.Leaf
		return obj{"filename": name, "fingerprint": c.fingerprint, "notbefore": leaf.NotBefore.Unix(), "notafter": leaf.NotAfter.Unix(), "pem": c.pem()}
	}
	return list{row("pve-root-ca.pem", q.n.authority()), row("pve-ssl.pem", q.n.cert)}
}
