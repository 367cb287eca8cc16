package pager

import (
	"strconv"

	"github.com/quorate/quorate/collector"
)

// The ports. Only GossipPort, with which the Alertmanagers synchronize, is open for other machines: the other pagers.
const (
	PrometheusPort   = 9922
	AlertmanagerPort = 9923
	GossipPort       = 9924
	RelayPort        = collector.PagerPort
)

// Local returns the address at which a program of the pager listens on its node.
func Local(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// The files that more than one part of the pager needs.
const (
	Dir        = "/etc/quorate-pager" // not below /etc/quorate, which holds secrets and may be closed to the services
	NotifyFile = Dir + "/notify"      // mode 0600: addresses may hold passwords
	// UndeliveredFile has a line for each receiver that gets no messages.
	UndeliveredFile = "/run/quorate-relay/undelivered"
	UnitDir         = "/etc/systemd/system/"
	// AlertmanagerUnitFile exists on each node with a pager.
	AlertmanagerUnitFile = UnitDir + AlertmanagerUnit
)

// FileHeader is the first line of the files that the installation writes.
const FileHeader = "# Written by `quorate pager install`, which overwrites your changes.\n"

// The services, in the order in which they start.
const (
	RelayUnit        = "quorate-relay.service"
	AlertmanagerUnit = "quorate-alertmanager.service"
	PrometheusUnit   = "quorate-prometheus.service"
	TargetsUnit      = "quorate-targets.service"
)

// The jobs with which Prometheus scrapes the pager itself.
const (
	RelayJob        = "pager"
	PrometheusJob   = "pager-prometheus"
	AlertmanagerJob = "pager-alertmanager"
)

// The alerts that have their own route, or that the relay handles in their own way.
const (
	HeartbeatAlert   = "Heartbeat"
	TestAlert        = "PagerTest"
	UndeliveredAlert = "AlertsNotDelivered"
	StartedAlert     = "ClusterStarted"
	ShutdownAlert    = "ClusterShutdown"
	OffAlert         = "ClusterOff"
	QuorumAlert      = "ClusterQuorumLost"
)

// The receivers of the shipped configuration of Alertmanager, and the one of the heartbeat.
const (
	PageReceiver      = "page"      // critical: wakes somebody
	DayReceiver       = "day"       // warnings: read in the morning
	HeartbeatReceiver = "heartbeat" // a service that misses it when it stops
	EveryReceiver     = "all"       // all but the heartbeat
)

// Wanted is the number of pagers in a cluster that has as many nodes. A message is then sent even if two nodes fail.
const Wanted = 3
