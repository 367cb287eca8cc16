package pager

import (
	"strconv"

	"github.com/quorate/quorate/collector"
)

// The ports of a pager. Only GossipPort, over which the Alertmanagers synchronize, is reachable from other machines.
const (
	PrometheusPort   = 9922
	AlertmanagerPort = 9923
	GossipPort       = 9924
	RelayPort        = collector.PagerPort
)

// Local returns the loopback address with a port. Prometheus, Alertmanager and the relay listen only there.
func Local(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// The files that more than one part of the pager needs.
const (
	Dir        = "/etc/quorate-pager" // not below /etc/quorate, which holds secrets and may be unreadable for the pager's services
	NotifyFile = Dir + "/notify"      // the addresses for messages; mode 0600, because they can contain passwords
	// PasswordFile has the password of this node's Alertmanager and relay, so that only root can add alerts and silences. Mode 0600.
	PasswordFile = Dir + "/password"
	// ConnectPasswordFile has the password of an Alertmanager that `quorate connect` has installed. Root and Prometheus can read it.
	ConnectPasswordFile = "/etc/prometheus/quorate-alertmanager.password"
	// UndeliveredFile has a line for each receiver to which the relay cannot deliver messages.
	UndeliveredFile = "/run/quorate-relay/undelivered"
	UnitDir         = "/etc/systemd/system/"
	// AlertmanagerUnitFile exists on each node with a pager.
	AlertmanagerUnitFile = UnitDir + AlertmanagerUnit
)

// FileHeader is the first line of the files that the installation writes.
const FileHeader = "# Written by `quorate pager install`, which overwrites your changes.\n"

// The systemd units of a pager, in the order in which they start.
const (
	RelayUnit        = "quorate-relay.service"
	AlertmanagerUnit = "quorate-alertmanager.service"
	PrometheusUnit   = "quorate-prometheus.service"
	TargetsUnit      = "quorate-targets.service"
)

// The Prometheus jobs that scrape the pager's own programs.
const (
	RelayJob        = "pager"
	PrometheusJob   = "pager-prometheus"
	AlertmanagerJob = "pager-alertmanager"
)

// The alerts that have their own route in Alertmanager, or that the relay treats specially.
const (
	HeartbeatAlert   = "Heartbeat"
	TestAlert        = "PagerTest"
	UndeliveredAlert = "AlertsNotDelivered"
	StartedAlert     = "ClusterStarted"
	ShutdownAlert    = "ClusterShutdown"
	OffAlert         = "ClusterOff"
	QuorumAlert      = "ClusterQuorumLost"
)

// MonitoringAlert has no rule. An exporter posts it to Alertmanager if no other alert can get there.
const MonitoringAlert = "QuorateMonitoringBroken"

// The names of the receivers in the configuration of the pager's Alertmanager.
const (
	PageReceiver      = "page"      // critical alerts, which should wake somebody
	DayReceiver       = "day"       // warnings, which can wait until the morning
	HeartbeatReceiver = "heartbeat" // an external service that raises an alarm when the heartbeat stops
	EveryReceiver     = "all"       // sends to each address except that of the heartbeat
)

// Wanted is the number of pagers in a cluster with three or more nodes. With three pagers, a message is sent even if two nodes fail.
const Wanted = 3
