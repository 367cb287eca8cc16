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
		"quorum: Votes":                        "3",
		"quorum: Split brain":                  "no (green)",
		"quorum: Links down":                   "0 (green)",
		"quorum: Quorum device":                "",
		"quorum: Offline nodes":                "",
		"quorum: Guests off":                   "0 (green)",
		"quorum: Guests that are off or lost":  "",
		"quorum: Quorum on each node":          "all nodes = yes (green)",
		"quorum: Node states":                  "all nodes = online (green)",
		"quorum: Nodes that see each other":    "member all nodes pve1 = yes (green); …pve2 = yes (green); …pve3 = yes (green)",
		"quorum: Lost tokens":                  "tokens lost = #",
		"quorum: Last boot":                    "Booted …pve1 …= +; …",
		"quorum: Links that were down":         "all nodes = up (green)",
		"quorum: Round-trip time":              "0 pve1 = +; 0 pve2 = +; 0 pve3 = +; 1 pve1 = +; 1 pve2 = +; 1 pve3 = +",
		"quorum: Packet loss":                  "0 pve1 = #; 0 pve2 = #; 0 pve3 = #; 1 pve1 = #; 1 pve2 = #; 1 pve3 = #",
		"quorum: Networks of Ceph":             "all nodes = up (green)",
		"quorum: Ports that were down":         "all nodes = up (green)",
		"quorum: Loss on the networks of Ceph": "ceph-… pve1 = #; …pve2 = #; …pve3 = #",
		"quorum: CRC errors":                   "… pve1 = 0…",
		"quorum: Ports":                        "…Carrier … pve1 = yes (green); …MTU … pve1 = +…",

		"ceph: Health":                            "OK (green)",
		"ceph: OSDs down":                         "0 (green)",
		"ceph: PGs inactive":                      "0 (green)",
		"ceph: PGs degraded":                      "0 (green)",
		"ceph: Can lose hosts":                    "1 (green)",
		"ceph: Monitors down":                     "0 (green)",
		"ceph: Manager":                           "OK (green)",
		"ceph: Space used":                        "+",
		"ceph: Fullest pool":                      "# (green)",
		"ceph: PGs with problems":                 "degraded = 0; inactive = 0; remapped = 0; undersized = 0",
		"ceph: Health checks":                     "health = OK (green)",
		"ceph: Missing and misplaced copies":      "misplaced = 0; missing = 0; unfound = 0",
		"ceph: Recovery and guest traffic":        "clients read = #; clients write = #; recovery = 0",
		"ceph: OSDs by host":                      "pve1 = all up (green); pve2 = all up (green); pve3 = all up (green)",
		"ceph: Write latency of the slowest OSDs": "osd.0 pve# = #; osd.1 pve# = #; osd.2 pve# = #",
		"ceph: OSDs":                              "In …; PGs …; Size …; Up …pve3 = up (green); …Used …; Weight …; Write time …",
		"ceph: Pools":                             "…Inactive vm-pool = 0; …PGs vm-pool = +; …Undersized vm-pool = 0; …",
		"ceph: Requests by pool":                  "…vm-pool = #",
		"ceph: Pool usage":                        "…vm-pool = #",
		"ceph: Monitors":                          "mon.pve1 = in quorum (green); mon.pve2 = in quorum (green); mon.pve3 = in quorum (green)",
		"ceph: Managers":                          "…mgr.pve# = active (green)…",
		"ceph: OSD flags":                         "…noout = not set (green)…",

		"ha: Worst guest":                 "OK (green)",
		"ha: HA armed":                    "yes (green)",
		"ha: HA master":                   "pve# = 1",
		"ha: Guests in error":             "0 (green)",
		"ha: Failovers now":               "0",
		"ha: Maintenance":                 "0",
		"ha: Fenced nodes":                "0",
		"ha: Failovers":                   "0",
		"ha: Failed failovers":            "0 (green)",
		"ha: Mean failover time":          "",
		"ha: Guests off":                  "0 (green)",
		"ha: Guests that are off or lost": "",
		"ha: Guests":                      "vm:103 (db1) = OK (green)",
		"ha: Nodes":                       "pve1 = online (green); pve2 = online (green); pve3 = online (green)",
		"ha: HA guests":                   "…State qemu/103 = OK (green); qemu/103 db1 pve3 = 1; qemu/103 started = 1",
		"ha: If its node fails":           "Forecast qemu/103 = starts (green); …",
		"ha: Duration of failovers":       "",
		"ha: Fenced nodes and failovers":  "failed = 0; failovers = 0; fenced nodes = 0",

		"migration: Migrations":                       "0",
		"migration: Without progress":                 "",
		"migration: Paused after migration":           "0 (green)",
		"migration: Finished":                         "0",
		"migration: Failed":                           "0",
		"migration: Mean pause":                       "",
		"migration: Pauses over 3 s":                  "0",
		"migration: Running now":                      "",
		"migration: Results":                          "cancelled = 0; completed = 0; failed = 0",
		"migration: Guest pause":                      "",
		"migration: Memory left to send":              "",
		"migration: Memory changed minus memory sent": "",
	}
}

func stuckMigrationPanels() paneltext.Texts {
	return paneltext.Texts{
		"migration: Migrations":                       "1",
		"migration: Without progress":                 "1 (orange)",
		"migration: Running now":                      "…Left 111 = +; …active 111 = 1; busy 111 = 1; pve1 111 = +; pve2 111 = 1",
		"migration: Memory left to send":              "vm:111 (busy) = +",
		"migration: Memory changed minus memory sent": "vm:111 (busy) = …#",
	}
}

// degradedPanels also has the end of the migration.
func degradedPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Can lose a node": "NO (orange)",

		"ceph: Health":                       "WARN (orange)",
		"ceph: OSDs down":                    "1 (orange)",
		"ceph: PGs degraded":                 "+ (orange)",
		"ceph: Can lose hosts":               "0 (red)",
		"ceph: PGs with problems":            "degraded = +; inactive = 0; remapped = 0; undersized = +",
		"ceph: Health checks":                "…PG_DEGRADED = warning (orange); …health = warning (orange)",
		"ceph: Missing and misplaced copies": "misplaced = 0; missing = +; unfound = 0",
		"ceph: OSDs by host":                 "pve1 = all up (green); pve2 = all up (green); pve3 = all down (orange)",
		"ceph: OSDs":                         "…Up …pve3 = down (orange); …",
		"ceph: Pools":                        "…Inactive vm-pool = 0; …Undersized vm-pool = +; …",

		"ha: If its node fails": "Forecast qemu/103 = starts (green); …",

		"migration: Finished":        "1",
		"migration: Mean pause":      "+",
		"migration: Pauses over 3 s": "#",
		"migration: Results":         "cancelled = 0; completed = 1; failed = 0",
		"migration: Guest pause":     "downtime in QEMU = +; …guest pause = +",
	}
}

func failedFailoverPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Votes":                       "2",
		"quorum: Links down":                  "2 (orange)",
		"quorum: Offline nodes":               "Guests pve3 = 1; How it left pve3 = failed (red); Last contact pve3 = +; Still answers pve3 = …",
		"quorum: Guests off":                  "1 (red)",
		"quorum: Guests that are off or lost": "State qemu/103 db1 pve# = off (red)",
		"quorum: Quorum on each node":         "pve3 = unknown (purple)",
		"quorum: Node states":                 "pve3 = down (red)",
		"quorum: Nodes that see each other":   "member pve3 pve1 = NO (red); member pve3 pve2 = NO (red)",
		"quorum: Links that were down":        "link 0 pve3 = node offline (purple); link 1 pve3 = node offline (purple)",
		"quorum: Round-trip time":             "0 pve1 = +; 0 pve2 = +; 1 pve1 = +; 1 pve2 = +",
		"quorum: Networks of Ceph":            "pve3 = unknown (purple)",
		"quorum: Ports that were down":        "pve3 = unknown (purple)",

		"ceph: Monitors down": "1 (orange)",
		"ceph: Monitors":      "mon.pve1 = in quorum (green); mon.pve2 = in quorum (green); mon.pve3 = not in quorum (orange)",

		"ha: Worst guest":                 "error (red)",
		"ha: Guests in error":             "1 (red)",
		"ha: Fenced nodes":                "1",
		"ha: Failed failovers":            "1 (red)",
		"ha: Guests off":                  "1 (red)",
		"ha: Guests that are off or lost": "State qemu/103 db1 pve# = off (red)",
		"ha: Guests":                      "vm:103 (db1) = error (red)",
		"ha: Nodes":                       "pve1 = online (green); pve2 = online (green); pve3 = unknown (purple)",
		"ha: HA guests":                   "…State qemu/103 = error (red); qemu/103 db1 pve# = 1; qemu/103 started = 1",
		"ha: If its node fails":           "",
		"ha: Fenced nodes and failovers":  "failed = 1; failovers = 0; fenced nodes = 1",

		"migration: Finished":               "2", // HA has relocated the guest after its failed start
		"migration: Paused after migration": "unknown (purple)",
	}
}

func lostQuorumPanels() paneltext.Texts {
	return paneltext.Texts{
		"quorum: Quorum":                      "LOST (red)",
		"quorum: Votes":                       "1",
		"quorum: Split brain":                 "",
		"quorum: Links down":                  "4 (orange)",
		"quorum: Offline nodes":               "…Last contact pve2 = +; Last contact pve3 = +; …",
		"quorum: Guests off":                  "+ (red)",
		"quorum: Guests that are off or lost": "State qemu/103 db1 pve# = off (red); State qemu/111 busy pve2 = lost (red)…",
		"quorum: Quorum on each node":         "pve1 = LOST (red); pve2 = unknown (purple); pve3 = unknown (purple)",
		"quorum: Node states":                 "pve1 = no quorum (purple); pve2 = no answer (red); pve3 = no answer (red)",
		"quorum: Nodes that see each other":   "member pve2 pve1 = NO (red); member pve3 pve1 = NO (red)",
		"quorum: Lost tokens":                 "",
		"quorum: Links that were down":        "link 0 pve2 = node offline (purple); …link 1 pve3 = node offline (purple)",
		"quorum: Round-trip time":             "",
		"quorum: Networks of Ceph":            "…pve2 = unknown (purple); pve3 = unknown (purple)",
		"quorum: Ports that were down":        "pve2 = unknown (purple); pve3 = unknown (purple)",

		"ceph: Health":                     "NO QUORUM (red)",
		"ceph: Manager":                    "NONE (red)",
		"ceph: Recovery and guest traffic": "clients read = #; clients write = #",

		"ha: Worst guest":                 "",
		"ha: HA armed":                    "",
		"ha: HA master":                   "",
		"ha: Guests in error":             "",
		"ha: Failovers now":               "",
		"ha: Maintenance":                 "",
		"ha: Guests off":                  "+ (red)",
		"ha: Guests that are off or lost": "State qemu/103 db1 pve# = off (red); State qemu/111 busy pve2 = lost (red)…",
		"ha: Guests":                      "",
		"ha: Nodes":                       "",
		"ha: HA guests":                   "",
	}
}
