package pvesim

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// pveproxy closes a connection after these limits, after a refusal, and after each answer of pvedaemon. An answer that the pveproxy of
// another node has made leaves it open.
const (
	idleTimeout           = 5 * time.Second
	requestsPerConnection = 100
)

type requestCountKey struct{}

func withRequestCount(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, requestCountKey{}, new(int))
}

// countOnConnection counts a request, and returns its number on its connection. That is 0 if it has none.
func countOnConnection(req *http.Request) int {
	count, hasConnection := req.Context().Value(requestCountKey{}).(*int)
	if !hasConnection {
		return 0
	}
	*count++
	return *count
}

// PassesDaemon reports whether pvedaemon answers the request. The published schema marks such calls as "protected".
func (c Call) PassesDaemon() bool {
	route := strings.TrimPrefix(c.Route, "/nodes/{node}")
	isBelow := func(parent string) bool { return route == parent || strings.HasPrefix(route, parent+"/") }

	switch {
	case c.Method != http.MethodGet:
		return true
	case route == c.Route:
		return slices.Contains([]string{
			"/access/users", "/cluster/backup-info/not-backed-up", "/cluster/ceph/flags", "/cluster/ceph/metadata", "/cluster/config/qdevice",
			"/cluster/status",
		}, route)
	case route == "/ceph/cfg/raw", route == "/tasks", strings.HasSuffix(route, "/{vmid}/config"):
		return false
	}
	return slices.ContainsFunc([]string{
		"/apt/update", "/ceph", "/disks", "/hardware", "/hosts", "/lxc", "/qemu", "/replication", "/rrddata", "/services", "/storage", "/tasks",
	}, isBelow)
}
