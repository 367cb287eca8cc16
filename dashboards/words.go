package dashboards

// Colours, by what they mean on every page.
const (
	green  = "green"  // healthy
	blue   = "blue"   // on purpose or in progress; also the severity info
	orange = "orange" // the severity warning: can wait until working hours
	red    = "red"    // the severity critical: needs attention now
	purple = "purple" // unknown
	grey   = "text"   // neither good nor bad, or not in use

	transparent = "transparent" // of a tile that needs no attention

	yellow = "yellow"     // the cluster is repairing a fault by itself
	read   = "light-blue" // data that is read from a storage
	write  = teal         // data that is written to a storage
	cpu    = "semi-dark-blue"
	memory = teal

	teal = "#2bb3ad" // Grafana has no name for it
)

const (
	uidCluster   = "quorate-cluster"
	uidQuorum    = "quorate-quorum"
	uidCeph      = "quorate-ceph"
	uidHA        = "quorate-ha"
	uidMigration = "quorate-migration"
	uidGuests    = "quorate-guests"
	uidSelf      = "quorate-self"
)

func quorumWords() []Word {
	return []Word{{0, "LOST", red, "ClusterQuorumLost"}, {1, "yes", green, ""}}
}

func nodeLossWords() []Word {
	return []Word{{0, "NO", orange, "ClusterQuorumAtRisk"}, {1, "unknown", purple, ""}, {2, "yes", green, ""}}
}

// nodeWords are in the order of a table: each node that is not online comes first.
func nodeWords() []Word {
	return []Word{
		{0, "down", red, "NodeDown"}, {1, "no answer", red, "ClusterQuorumLost"}, {2, "no quorum", purple, ""},
		{3, "shut down", blue, "NodeAway"}, {4, "online", green, ""},
	}
}

func cephWords() []Word {
	return []Word{
		{0, "OK", green, ""}, {1, "WARN", orange, "CephHealthWarning"}, {2, "ERROR", red, "CephHealthError"},
		{3, "NO ANSWER", red, "CephMonitorsUnreachable"}, {4, "I/O BLOCKED", red, "CephPGsInactive"},
	}
}

func checkWords() []Word {
	return []Word{{0, "OK", green, ""}, {1, "warning", orange, "CephHealthWarning"}, {2, "error", red, "CephHealthError"}}
}

// haWords are the texts for the values of quorate_ha_guest_level.
func haWords() []Word {
	return []Word{
		{0, "OK", green, ""}, {1, "stopped", grey, ""}, {2, "starting/moving", blue, ""}, {3, "recovering", orange, "HAFailoverSlow"},
		{4, "frozen", purple, ""}, {5, "down", red, "GuestDown"}, {6, "error", red, "HAServiceError"},
	}
}

func haNodeWords() []Word {
	return []Word{
		{0, "online", green, ""}, {1, "maintenance", blue, "NodeAway"}, {2, "unknown", purple, ""},
		{3, "fence", red, "HAFenceNotConfirmed"},
	}
}

// upWords are the texts for a metric that is 1 (up) or 0 (down). The colour and the alert are those of the value 0.
func upWords(up, down, colour, alert string) []Word {
	return []Word{{0, down, colour, alert}, {1, up, green, ""}}
}
