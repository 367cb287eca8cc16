package install

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
)

// service returns a systemd unit that can write only to its own directories, and that is always restarted. The lines in more are added to
// its [Service] section. The unit does not start if the quorate program is missing: without it the pager cannot send, and must not look as
// if it were running.
func (c Config) service(about string, memory string, more ...string) []byte {
	return []byte(pager.FileHeader + `[Unit]
Description=Quorate pager: ` + about + `
Documentation=file:/usr/share/doc/quorate/docs/03-alerts.md
After=network-online.target pve-cluster.service
Wants=network-online.target
ConditionFileIsExecutable=` + c.Program + `
StartLimitIntervalSec=0

[Service]
Type=exec
DynamicUser=yes
Restart=always
RestartSec=5
TimeoutStopSec=30
MemoryMax=` + memory + `
CapabilityBoundingSet=
ProtectSystem=strict
ProtectHome=yes
PrivateDevices=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
` + strings.Join(more, "\n") + `

[Install]
WantedBy=multi-user.target
`)
}

// twoCores is for the services that mostly wait. Go keeps caches and threads for each core that it may use, and a
// server has many. Prometheus gets all cores, because with few threads it misses evaluations on an overloaded node.
const twoCores = "GOMAXPROCS=2"

// queryLimits, together with --query.max-samples, make a query fail before it uses up the memory of the Prometheus that evaluates the
// alerts. The defaults allow 20 concurrent queries of 50 million samples each. The timeout is short because rule evaluations wait in the
// same queue as all other queries.
const queryLimits = " --query.max-concurrency=8 --query.timeout=15s"

func (c Config) prometheusService(limits Limits) []byte {
	settings := slices.Concat([]string{"StateDirectory=quorate-prometheus"}, c.exportersCredential(), c.Login.credential())
	if _, hasLogin := c.remotePassword(); hasLogin {
		settings = append(settings, "LoadCredential=remote-write:"+remotePasswordFile)
	}

	memory := limits.Memory / mebibyte
	settings = append(settings,
		"# Collect garbage before the kernel ends the process.",
		fmt.Sprintf("Environment=GOMEMLIMIT=%dMiB", memory*8/10),
		"ExecStart=/usr/bin/prometheus --config.file="+pager.Dir+"/prometheus.yml --web.listen-address="+pager.Local(pager.PrometheusPort)+
			" --storage.tsdb.path=/var/lib/quorate-prometheus"+
			fmt.Sprintf(" --storage.tsdb.retention.time=%s --storage.tsdb.retention.size=%dMB", limits.Retention, limits.Disk/mebibyte)+
			// Without the next flag, a restart makes each alert with a "for" below 10 minutes pending again, and Alertmanager reports that
			// alert as resolved.
			" --rules.alert.for-grace-period=0s"+
			// No alert is evaluated during a restart, so Prometheus must not wait long for a remote store that is down.
			" --storage.remote.flush-deadline=5s"+
			fmt.Sprintf(" --query.max-samples=%d", memory*samplesPerGibibyte/1024)+queryLimits,
		"ExecReload=/bin/kill -HUP $MAINPID")

	// Add the service that updates the targets to the line Wants=, so that it starts with Prometheus.
	unit := c.service("Prometheus", fmt.Sprint(memory, "M"), settings...)
	return bytes.Replace(unit, []byte("\nWants="), []byte("\nWants="+pager.TargetsUnit+" "), 1)
}

// targetsService returns the unit that keeps TargetsFile up to date. It runs as root, because only root and the group www-data may read
// /etc/pve.
func (c Config) targetsService() []byte {
	return []byte(pager.FileHeader + `[Unit]
Description=Quorate pager: list of the nodes for Prometheus
Documentation=file:/usr/share/doc/quorate/docs/03-alerts.md
PartOf=` + pager.PrometheusUnit + `
StartLimitIntervalSec=0

[Service]
Type=exec
Restart=always
RestartSec=5
TimeoutStopSec=5
MemoryMax=128M
CapabilityBoundingSet=
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths=` + targetsDir + `
ProtectHome=yes
PrivateDevices=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
RestrictAddressFamilies=none
Environment=` + twoCores + `
ExecStart=` + c.Program + ` pager targets
`)
}

func (c Config) alertmanagerService(self Node) []byte {
	gossip := " --cluster.listen-address=" // an empty address switches clustering off, for a single pager
	if len(c.Pagers) > 1 {
		gossip += netip.AddrPortFrom(self.Addr, pager.GossipPort).String()
		// A busy node may answer a probe late. With the default timeout, the other Alertmanagers would take it for dead, and send its
		// messages too.
		gossip += " --cluster.probe-timeout=2s --cluster.probe-interval=3s"
		// After it has sent a message, Alertmanager gossips the entry of its notification log by UDP. In a burst, 1 % of these entries do
		// not arrive, and another pager would send the message again. So the Alertmanagers also exchange the whole log by TCP every 5 s.
		gossip += " --cluster.pushpull-interval=5s"
		for _, p := range c.Pagers {
			if p.Name != self.Name {
				gossip += " --cluster.peer=" + netip.AddrPortFrom(p.Addr, pager.GossipPort).String()
			}
		}
	}

	allowed := []string{"localhost"}
	for _, p := range c.Pagers {
		allowed = append(allowed, p.Addr.WithZone("").String())
	}
	credentials, tlsFlag := c.peerTLSSettings()
	settings := append(slices.Concat(credentials, c.Login.credential()),
		"StateDirectory=quorate-alertmanager",
		"Environment="+twoCores,
		"# Each peer can silence alerts. Without TLS, only this list protects the port for the other pagers.",
		"IPAddressDeny=any",
		"IPAddressAllow="+strings.Join(allowed, " "),
		"# An alert can end while no pager runs. With the old log of messages, its next start would count as sent.",
		"ExecStartPre=/bin/rm -f /var/lib/quorate-alertmanager/nflog",
		"ExecStart=/usr/bin/prometheus-alertmanager --config.file="+pager.Dir+"/alertmanager.yml --web.listen-address="+pager.Local(pager.AlertmanagerPort)+
			// Alertmanager saves its silences only at this interval, by default 15 minutes. A reset of all pagers loses the newer ones.
			" --data.maintenance-interval=30s"+
			" --storage.path=/var/lib/quorate-alertmanager --cluster.peer-timeout="+relay.PeerTimeout.String()+gossip+tlsFlag+c.Login.flag(),
		"# Alertmanager does not start with a file of silences that a full disk has cut off.",
		"ExecStopPost=-"+c.Program+" pager repair-silences /var/lib/quorate-alertmanager/silences",
		"ExecReload=/bin/kill -HUP $MAINPID")
	return c.service("Alertmanager", "256M", settings...)
}

func (c Config) relayService() []byte {
	settings := append(slices.Concat(c.exportersCredential(), c.Login.credential()),
		"LoadCredential=notify:"+pager.NotifyFile,
		"# The sender of mail is in this file. The second line is for nodes without it.",
		"LoadCredential=datacenter:"+notify.DatacenterConfig,
		"SetCredential=datacenter:none",
		"Environment=GOMEMLIMIT=80MiB "+twoCores,
		"RuntimeDirectory=quorate-relay",
		"StateDirectory=quorate-relay",
		"ExecStart="+c.Program+" pager relay --notify=${CREDENTIALS_DIRECTORY}/notify --datacenter=${CREDENTIALS_DIRECTORY}/datacenter --state="+pager.UndeliveredFile)
	return c.service("relay that sends the messages of Alertmanager", "128M", settings...)
}

// exportersCredential returns the line of a unit that loads the password for the exporters, or nil if they need no login.
func (c Config) exportersCredential() []string {
	if c.Password == "" {
		return nil
	}
	return []string{"LoadCredential=" + ExportersCredential + ":" + passwordFile}
}
