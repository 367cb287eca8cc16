package acceptance

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// The prices are CPU times of pveproxy and pvedaemon in milliseconds: medians on the daemons of Proxmox VE 9.3, on 2 cores.
const (
	handshakePrice  = 3.4
	forwardingPrice = 10
	guestPrice      = 0.1 // for each guest in /cluster/resources; from 9.2
)

// requestPrice returns the price of a request, without its handshake. One that was never measured counts as a cheap one of its daemon.
func requestPrice(call pvesim.Call, guests int) float64 {
	price := 3.0
	if call.PassesDaemon() {
		price = 8
	}

	switch strings.TrimPrefix(call.Route, "/nodes/{node}") {
	case "/cluster/resources":
		if call.Query != "type=node" {
			price += guestPrice * float64(guests)
		}
	case "/cluster/status", "/cluster/backup-info/not-backed-up", "/apt/update":
		price = 9
	case "/rrddata":
		price = 10
	case "/disks/zfs": // from 9.2
		price = 17
	case "/network":
		price = 23
	case "/disks/lvmthin":
		price = 25
	case "/services/{service}/state":
		price = 32
	case "/cluster/ceph/metadata", "/cluster/ceph/flags":
		price = 51
	case "/ceph/osd", "/ceph/pool", "/ceph/crush":
		price = 57
	case "/ceph/status":
		price = 74
	case "/disks/list": // from 9.2
		price = 227
	}

	if call.IsForwarded {
		price += forwardingPrice
	}
	return price
}

// An apiLoad is what some requests cost Proxmox VE.
type apiLoad struct{ requests, handshakes, priceMS float64 }

// loadOf returns the mean load in one of some intervals.
func loadOf(calls []pvesim.Call, guests, intervals int) (l apiLoad) {
	share := 1 / float64(intervals)
	for _, call := range calls {
		l.requests += share
		l.priceMS += share * requestPrice(call, guests)
		if call.IsNewConnection {
			l.handshakes += share
			l.priceMS += share * handshakePrice
		}
	}
	return l
}

// printLoadByRoute lists the kinds of requests, the dearest first.
func printLoadByRoute(calls []pvesim.Call, guests, intervals int) {
	byRoute := map[string][]pvesim.Call{}
	for _, call := range calls {
		route := call.Route
		if call.Query == "type=node" || call.Query == "current=1" {
			route += "?" + call.Query
		}
		byRoute[route] = append(byRoute[route], call)
	}

	load := func(route string) apiLoad { return loadOf(byRoute[route], guests, intervals) }
	for _, route := range slices.SortedFunc(maps.Keys(byRoute), func(a, b string) int { return cmp.Compare(load(b).priceMS, load(a).priceMS) }) {
		l := load(route)
		fmt.Printf("    %-48s %5.2f requests, %5.2f handshakes, %5.1f ms\n", route, l.requests, l.handshakes, l.priceMS)
	}
}
