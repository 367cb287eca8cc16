package acceptance

import (
	"maps"
	"strings"

	"github.com/quorate/quorate/internal/test/incidents"
	"github.com/quorate/quorate/internal/test/paneltext"
)

// panelsIn returns what each panel shows in a state of TestLabTheCoreAlone. Each state changes some panels of the one before.
func panelsIn(state string) paneltext.Texts {
	var texts, changes paneltext.Texts
	switch state {
	case incidents.MigrationStuck:
		texts, changes = healthyPanels(), stuckMigrationPanels()
	case incidents.PGsDegraded:
		texts, changes = healthyPanels(), degradedPanels()
	case incidents.FailoverFailed:
		texts, changes = panelsIn(incidents.PGsDegraded), failedFailoverPanels()
	case incidents.QuorumLost:
		texts, changes = panelsIn(incidents.FailoverFailed), lostQuorumPanels()
		for name := range texts {
			if strings.HasPrefix(name, "ceph: ") { // the monitors have lost their quorum too
				texts[name] = ""
			}
		}
	default:
		return healthyPanels()
	}

	maps.Copy(texts, changes)
	return texts
}

func healthyPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Quorum":                       "yes (green)",
		"quorum: Can lose a node":              "yes (green)",
		"quorum: Quorum of the cluster":        "quorum = yes (green)",
		"quorum: Votes":                        "3; of 3",
		"quorum: Split brain":                  "no (green)",
		"quorum: Links down":                   "0 (green); of 12",
		"quorum: Quorum device":                "none (transparent)",
		"quorum: Nodes":                        "4 pve1 = 1; 4 pve2 = 1; 4 pve3 = 1; …Last contact pve3 = now (text); State pve1 = online (green); State pve2 = online (green); State pve3 = online (green)",
		"quorum: HA watchdog":                  "Nearly expired pve1 = not seen (text)…",
		"quorum: Guests that are down":         "State … = OK (green)",
		"quorum: Quorum on each node":          "pve1 = yes (green); pve2 = yes (green); pve3 = yes (green)",
		"quorum: Node states":                  "pve1 = online (green); pve2 = online (green); pve3 = online (green)",
		"quorum: Nodes that see each other":    "member pve1 pve1 = yes (green); …member pve2 pve3 = yes (green); …member pve3 pve3 = yes (green)",
		"quorum: Lost tokens":                  "pve1 = #; pve2 = #; pve3 = #",
		"quorum: Last boot":                    "Booted pve1 …/… = +…",
		"quorum: Links that were down":         "pve1 = up (green); pve2 = up (green); pve3 = up (green)",
		"quorum: Round-trip time":              "0 pve1 = +; 0 pve2 = +; 0 pve3 = +; 1 pve1 = +; 1 pve2 = +; 1 pve3 = +",
		"quorum: Packet loss":                  "0 pve1 = #; 0 pve2 = #; 0 pve3 = #; 1 pve1 = #; 1 pve2 = #; 1 pve3 = #",
		"quorum: Networks of Ceph":             "pve1 = up (green); pve2 = up (green); pve3 = up (green)",
		"quorum: Ports that were down":         "pve1 = up (green); pve2 = up (green); pve3 = up (green)",
		"quorum: Loss on the networks of Ceph": "ceph-… pve1 = #; …pve2 = #; …pve3 = #",
		"quorum: CRC errors":                   "… pve1 = 0…",
		"quorum: Ports":                        "…Carrier … pve1 = yes (green); …MTU … pve1 = +…",
		"quorum: Nodes online":                 "3; of 3",
		"quorum: Nodes down":                   "0 (green); of 3",

		"ceph: Health":                            "OK (green)",
		"ceph: OSDs down":                         "0 (green); of 3",
		"ceph: PGs inactive":                      "0 (green); of +",
		"ceph: PGs degraded":                      "0 (green); of +",
		"ceph: Can lose hosts":                    "1 (green)",
		"ceph: Monitors down":                     "0 (green); of 3",
		"ceph: Manager":                           "OK (green)",
		"ceph: Space used":                        "+",
		"ceph: Free for guests":                   "+",
		"ceph: Full in":                           "too little data (transparent)",
		"ceph: Fullest pool":                      "#",
		"ceph: PGs with problems":                 "degraded = 0; inactive = 0; remapped = 0; undersized = 0",
		"ceph: Health checks":                     "health = OK (green)",
		"ceph: Missing and misplaced copies":      "misplaced = 0; missing = 0; unfound = 0",
		"ceph: Recovery and guest traffic":        "clients read = #; clients write = #; recovery = 0",
		"ceph: Can write":                         "yes (transparent)",
		"ceph: Throughput now":                    "#",
		"ceph: IOPS now":                          "#",
		"ceph: Slowest OSD":                       "#",
		"ceph: Sizes of OSDs":                     "PGs …; Size …; Weight …pve3 = 1…",
		"ceph: Guest IOPS":                        "read = #; write = #",
		"ceph: OSDs by host":                      "pve1 = all up (green); pve2 = all up (green); pve3 = all up (green)",
		"ceph: Write latency of the slowest OSDs": "osd.0 pve# = #; osd.1 pve# = #; osd.2 pve# = #",
		"ceph: OSDs":                              "In …; Up osd.2 = up (green); Used …; Write time …pve3 = 1…",
		"ceph: Pools":                             "…Inactive vm-pool = 0; …PGs vm-pool = +; …Undersized vm-pool = 0; …",
		"ceph: Requests by pool":                  "…vm-pool = #",
		"ceph: Pool usage":                        "…vm-pool = #",
		"ceph: Monitors":                          "mon.pve1 = in quorum (green); mon.pve2 = in quorum (green); mon.pve3 = in quorum (green)",
		"ceph: Managers":                          "…mgr.pve# = active (green)…",
		"ceph: OSD flags":                         "…noout = not set (text)…",

		"ha: Worst guest":                "OK (green)",
		"ha: HA armed":                   "yes (green)",
		"ha: HA master":                  "pve# = 1",
		"ha: Guests in error":            "0 (green); of 1",
		"ha: Failovers now":              "0",
		"ha: Maintenance":                "0",
		"ha: Fenced nodes":               "0",
		"ha: Failovers":                  "0",
		"ha: Failed failovers":           "0 (green)",
		"ha: Mean failover time":         "",
		"ha: Guests that are down":       "State … = OK (green)",
		"ha: Guests":                     "qemu/103 db1 = OK (green)",
		"ha: Nodes":                      "pve1 = online (green); pve2 = online (green); pve3 = online (green)",
		"ha: HA guests":                  "…qemu/103 db1 = 1; qemu/103 pve3 = 1; qemu/103 started = 1; qemu/103 started = 1",
		"ha: If its node fails":          "Forecast qemu/103 = HA would restart it (green); …",
		"ha: Duration of failovers":      "",
		"ha: Fenced nodes and failovers": "failed = 0; failovers = 0; fenced nodes = 0",

		"migration: Migrations":                       "0",
		"migration: Without progress":                 "0 (green)",
		"migration: Failed":                           "0",
		"migration: Running now":                      "",
		"migration: Memory left to send":              "",
		"migration: Transfer rate":                    "",
		"migration: Memory changed minus memory sent": "",
		"migration: Data sent":                        "",
		"migration: Passes over the memory":           "",
		"migration: Completed":                        "0",
		"migration: Cancelled":                        "0",
		"migration: Longest pause":                    "",
		"migration: Finished migrations":              "",
	}
}

func stuckMigrationPanels() paneltext.Texts {
	return paneltext.Texts{
		"migration: Migrations":                       "1",
		"migration: Without progress":                 "1 (orange)",
		"migration: Running now":                      "…State 111 = no progress (orange); …busy 111 = 1; pve1 pve2 111 = 1",
		"migration: Memory left to send":              "qemu/111 busy = +",
		"migration: Transfer rate":                    "qemu/111 busy = #",
		"migration: Data sent":                        "qemu/111 busy = +",
		"migration: Passes over the memory":           "…Left 111 = +; …Pass 111 = +; Throttle 111 = #; busy 111 = 1",
		"migration: Memory changed minus memory sent": "qemu/111 busy = …#",
	}
}

// degradedPanels also has the end of the migration.
func degradedPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Can lose a node": "NO (orange)",

		"ceph: Health":                       "WARN (orange)",
		"ceph: OSDs down":                    "1 (orange); of 3",
		"ceph: PGs degraded":                 "+ (orange); of +",
		"ceph: Can lose hosts":               "0 (red)",
		"ceph: PGs with problems":            "degraded = +; inactive = 0; remapped = 0; undersized = +",
		"ceph: Health checks":                "…PG_DEGRADED = warning (orange); …health = warning (orange)",
		"ceph: Missing and misplaced copies": "misplaced = 0; missing = +; unfound = 0",
		"ceph: OSDs by host":                 "pve1 = all up (green); pve2 = all up (green); pve3 = OSDs down (orange)",
		"ceph: OSDs":                         "…Up osd.# = down (orange); …",
		"ceph: Pools":                        "…Inactive vm-pool = 0; …Undersized vm-pool = +; …",

		"ha: If its node fails": "Forecast qemu/103 = HA would restart it (green); …",

		"migration: Completed":           "1",
		"migration: Longest pause":       "+",
		"migration: Finished migrations": "Duration …Pause, at least qemu/111 … = +; …Started qemu/111 pve1 completed pve2 … = +; …qemu/111 busy … = 1",
	}
}

func failedFailoverPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Votes":                        "2; of 3",
		"quorum: Links down":                   "4 (orange); of 8",
		"quorum: Nodes":                        "…Guests pve3 = 1; …Last contact pve3 = +; …State pve3 = down (red)",
		"quorum: Guests that are down":         "State qemu/103 db1 pve# = off (red)",
		"quorum: Quorum on each node":          "pve1 = yes (green); pve2 = yes (green); pve3 = unknown (purple)",
		"quorum: Node states":                  "pve1 = online (green); pve2 = online (green); pve3 = down (red)",
		"quorum: Nodes that see each other":    "…member pve2 pve2 = yes (green); member pve3 pve1 = NO (red); member pve3 pve2 = NO (red)",
		"quorum: Links that were down":         "link 0 pve3 = down (orange); link 1 pve3 = down (orange); pve1 = up (green); pve2 = up (green)",
		"quorum: Round-trip time":              "0 pve1 = +; 0 pve2 = +; 1 pve1 = +; 1 pve2 = +",
		"quorum: Networks of Ceph":             "pve1 = up (green); pve2 = up (green)",
		"quorum: Ports that were down":         "pve1 = up (green); pve2 = up (green)",
		"quorum: Nodes online":                 "2; of 3",
		"quorum: Nodes down":                   "1 (red); of 3",
		"quorum: Lost tokens":                  "pve1 = #; pve2 = #",
		"quorum: Loss on the networks of Ceph": "ceph-… pve1 = #; …pve2 = #",

		"ceph: Monitors down": "1 (orange); of 3",
		"ceph: Monitors":      "mon.pve1 = in quorum (green); mon.pve2 = in quorum (green); mon.pve3 = not in quorum (orange)",

		"ha: Worst guest":                "error (red)",
		"ha: Guests in error":            "1 (red); of 1",
		"ha: Fenced nodes":               "1",
		"ha: Failed failovers":           "1 (red)",
		"ha: Guests that are down":       "State qemu/103 db1 pve# = off (red)",
		"ha: Guests":                     "qemu/103 db1 = error (red)",
		"ha: Nodes":                      "pve1 = online (green); pve2 = online (green); pve3 = unknown (purple)",
		"ha: HA guests":                  "…qemu/103 db1 = 1; qemu/103 error = 1; qemu/103 pve# = 1; qemu/103 started = 1",
		"ha: If its node fails":          "",
		"ha: Fenced nodes and failovers": "failed = 1; failovers = 0; fenced nodes = 1",

		"migration: Completed":        "2", // HA has relocated the guest after its failed start
		"migration: Without progress": "",
		"migration: Migrations":       "nodes that answer have = 0",
	}
}

func lostQuorumPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Quorum":                       "LOST (red)",
		"quorum: Quorum of the cluster":        "quorum = LOST (red)",
		"quorum: Votes":                        "1; of 3",
		"quorum: Split brain":                  "",
		"quorum: Links down":                   "4 (orange); of 4",
		"quorum: Nodes":                        "…Last contact pve2 = +; Last contact pve3 = +…",
		"quorum: Guests that are down":         "State qemu/103 db1 pve# = off (red); State qemu/111 busy pve2 = stays off (red)…",
		"quorum: Quorum on each node":          "pve1 = LOST (red); pve2 = unknown (purple); pve3 = unknown (purple)",
		"quorum: Node states":                  "pve1 = no quorum or no data (purple); pve2 = no answer (red); pve3 = no answer (red)",
		"quorum: Nodes that see each other":    "member pve1 pve1 = yes (green); member pve2 pve1 = NO (red); member pve3 pve1 = NO (red)",
		"quorum: Lost tokens":                  "pve1 = +",
		"quorum: Links that were down":         "",
		"quorum: Round-trip time":              "",
		"quorum: Networks of Ceph":             "pve1 = up (green)",
		"quorum: Ports that were down":         "pve1 = up (green)",
		"quorum: Nodes online":                 "",
		"quorum: Nodes down":                   "",
		"quorum: Packet loss":                  "0 pve2 = 1; 0 pve3 = 1; 1 pve2 = 1; 1 pve3 = 1",
		"quorum: Loss on the networks of Ceph": "",

		"ceph: Health":  "NO ANSWER (red)",
		"ceph: Manager": "NONE (red)",

		"ha: Worst guest":          "",
		"ha: HA armed":             "",
		"ha: HA master":            "no HA data = 1",
		"ha: Guests in error":      "",
		"ha: Failovers now":        "",
		"ha: Maintenance":          "",
		"ha: Guests that are down": "State qemu/103 db1 pve# = off (red); State qemu/111 busy pve2 = stays off (red)…",
		"ha: Guests":               "",
		"ha: Nodes":                "",
		"ha: HA guests":            "",
	}
}
