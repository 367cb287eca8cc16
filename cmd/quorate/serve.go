package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
	toolkit "github.com/prometheus/exporter-toolkit/web/kingpinflag"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/source/qemu"
)

// newServeCommand adds `quorate serve`. It also returns the exporter.Program that receives the values of the flags, because `quorate check`
// parses the same flags.
func newServeCommand(app *kingpin.Application, log *promslog.Config) (subcommand, *exporter.Program) {
	c := app.Command("serve", "Run the exporter. It has metrics for Prometheus at /metrics and a status page at /. "+
		"On any machine, it needs only --pve.url and an API token. `quorate setup` installs it as a service on all nodes. "+
		"@FILE reads flags from a file, one in each line.")
	p := &exporter.Program{Collectors: map[string]*exporter.Switch{}, StateHome: stateHome, ExpandFiles: expandFiles}
	addAPIFlags(c, &p.Sources.PVE) // the help has the flags in this order
	c.Flag("state.dir", "Keep lost nodes, the state of guests and the list of disks in this directory, to know them after a restart. "+
		"The systemd units set it. On a machine that is not a node, the default is a directory below ~/.local/state/quorate-exporter.").
		Envar(exporter.StateVariable).PlaceHolder("DIR").IsSetByUser(&p.StateDirGiven).StringVar(&p.Sources.StateDir)
	c.Flag("alerts", "Read from this file what is normal in the cluster: thresholds, exceptions and spare nodes. A change needs no restart. "+
		"The default is "+alertconfig.Path+" on a node, and otherwise alerts.yaml beside the @FILE with the flags.").
		Envar(exporter.AlertsVariable).PlaceHolder("FILE").StringVar(&p.Sources.AlertsFile)
	p.Sources.FlagsFile = firstFlagsFile(os.Args)

	p.Web = toolkit.AddFlags(c, ":"+exporter.DefaultPort)
	c.GetFlag("web.listen-address").
		Help("Listen on this address, such as :9921 or [::1]:9921. Repeat the flag for more addresses (default: :9921 on a node, otherwise 127.0.0.1:9921).").
		Default(). // the exporter chooses it
		Envar(exporter.ListenVariable).PlaceHolder("ADDRESS")
	c.GetFlag("web.config.file").Help("Read the settings for TLS and logins from this file, in the format of Prometheus's exporter-toolkit.").PlaceHolder("FILE")
	c.Flag("web.login", "Require HTTPS and a login, as `quorate connect` does. Give the host name or IP address by which browsers reach this machine. "+
		"The first start writes the password of the user admin, and a CA, to the folder login of --state.dir.").PlaceHolder("HOST").StringVar(&p.Sources.LoginHost)
	durationVar(c.Flag("web.timeout-offset", "Respond this much earlier than the scrape timeout that Prometheus sends.").Default("250ms"), &p.Offset)
	durationVar(c.Flag("web.default-timeout", "Use this timeout for requests without a timeout header.").Default("10s"), &p.DefaultTimeout)
	c.Flag("web.max-requests", "Limit the number of different requests that are answered at the same time. Other requests wait; equal requests share one answer.").Default("8").IntVar(&p.Requests)
	ofPager := "http://127.0.0.1:" + strconv.Itoa(pager.PrometheusPort)
	c.Flag("web.prometheus-url", "Read the charts, alerts and history of the status page from this Prometheus. It must scrape this exporter, and have the core or the full set of rules.").
		Envar("QUORATE_PROMETHEUS_URL").Default(ofPager).StringVar(&p.Prometheus)

	addSourceFlags(c, &p.Sources)
	addCollectorFlags(c, p)
	c.Flag("watch.file", "Set by `quorate connect`.").Hidden().Envar(exporter.WatchVariable).StringVar(&p.WatchFile)
	c.Flag(strings.TrimPrefix(exporter.HalfFlag, "--"), "Set by the program itself.").Hidden().StringVar(&p.Half)

	return subcommand{c, func(_, stderr io.Writer) (int, error) {
		if p.Prometheus == ofPager {
			p.Alertmanager = "http://127.0.0.1:" + strconv.Itoa(pager.AlertmanagerPort)
			p.PagerUnit = pager.AlertmanagerUnitFile
		}

		log.Writer = stderr
		logger := promslog.New(log)
		if !clib.Supported && !p.Sources.IsRemote() {
			logger.Warn(staticBuild)
		}

		err := p.UseOwnLogin(logger)
		if err == nil {
			err = p.Run(logger)
		}
		if err != nil { // a YAML error has several lines, but a log entry must be one line
			err = errors.New(strings.Join(strings.Fields(err.Error()), " "))
		}
		return 0, err
	}}, p
}

// firstFlagsFile returns the path of the first @FILE in a command line, or "".
func firstFlagsFile(args []string) string {
	for _, arg := range args {
		if path, isFile := strings.CutPrefix(arg, "@"); isFile {
			return path
		}
	}
	return ""
}

// addCollectorFlags adds the flags that say which collectors run.
func addCollectorFlags(c *kingpin.CmdClause, p *exporter.Program) {
	for _, spec := range collector.Specs() {
		onByDefault := clib.Supported || !spec.Cgo
		state := "off"
		if onByDefault {
			state = "on"
		}
		help := fmt.Sprintf("Enable the collector %s (default: %s; scope: %s). %s", spec.Name, state, spec.Scope, withoutLinks(spec.Help))

		setting := &exporter.Switch{}
		p.Collectors[spec.Name] = setting
		c.Flag("collector."+spec.Name, help).Default(fmt.Sprint(onByDefault)).IsSetByUser(&setting.Asked).BoolVar(&setting.On)
	}

	durationVar(c.Flag("collector.timeout", "Limit the time of each collector, within the timeout of the scrape. On a machine that is not a node, --pve.url makes the default 7s.").
		Default("3s").IsSetByUser(&p.TimeoutGiven), &p.Timeout)
	c.Flag("cluster-scope", "Select the nodes that export metrics of the whole cluster: all, leader (the online node with the lowest node ID, if there is quorum) or none.").
		Default(string(collector.ScopeAll)).EnumVar((*string)(&p.Clusters), string(collector.ScopeAll), string(collector.ScopeLeader), string(collector.ScopeNone))
}

// The help of a collector is Markdown. markdownSee matches a clause ", see [text](url)", which is useless without its link.
// markdownLink matches any link.
var (
	markdownSee  = regexp.MustCompile(`, see \[[^]]*\]\([^)]*\)`)
	markdownLink = regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`)
)

// withoutLinks returns Markdown as text for a terminal.
func withoutLinks(markdown string) string {
	return markdownLink.ReplaceAllString(markdownSee.ReplaceAllString(markdown, ""), "$1")
}

// addSourceFlags adds the flags that say where the exporter reads corosync, Ceph, QEMU and Proxmox VE.
func addSourceFlags(c *kingpin.CmdClause, f *exporter.Config) {
	c.Flag("corosync.config", "Read the cluster's nodes and links from this file. If it does not exist, the node is not in a cluster.").
		Default(corosync.DefaultConfFile).StringVar(&f.CorosyncConf)
	c.Flag("link-probe.authkey", "Derive the key of the link probe from this authkey of the cluster.").
		Default("/etc/corosync/authkey").StringVar(&f.Probe.Authkey)
	c.Flag("link-probe.port", "Use this UDP port for the link probe. It must be the same on all nodes.").Default(fmt.Sprint(linkprobe.DefaultPort)).Uint16Var(&f.Probe.Port)
	durationVar(c.Flag("link-probe.interval", "Probe each peer on each link at this interval.").Default("1s"), &f.Probe.Interval)

	c.Flag("ceph.config", "Read this ceph.conf. If the default file does not exist, the exporter does not read Ceph.").
		Default(ceph.DefaultConf).IsSetByUser(&f.Ceph.ConfGiven).StringVar(&f.Ceph.ConfFile)
	c.Flag("ceph.user", "Connect to Ceph as this user. It needs the caps mon 'allow r' mgr 'allow r'.").Default("client.quorate").StringVar(&f.Ceph.User)
	c.Flag("ceph.keyring", "Read the key of the Ceph user from this keyring (default: the keyring set in ceph.conf, else the default paths of Ceph).").PlaceHolder("FILE").StringVar(&f.Ceph.Keyring)

	c.Flag("qmp.dir", "Read the QEMU monitor sockets VMID.qmp in this directory.").
		Default(qemu.DefaultDir).IsSetByUser(&f.QMP.DirGiven).StringVar(&f.QMP.Dir)

	p := &f.PVE
	c.Flag("pve.etc", "Read the cluster file system of Proxmox VE in this directory. If it does not exist, this machine is not a Proxmox VE node.").
		Default("/etc/pve").StringVar(&p.Etc)
	c.Flag("pve.node", "Set the name of this node (default: the host name).").PlaceHolder("NAME").StringVar(&p.Node)
	c.Flag("collector.pve.full-state-sets", "Export all series of pve_lock_state for each guest, as prometheus-pve-exporter does.").BoolVar(&p.FullSets)
	c.Flag("pve.skip-smart", "With only a token, do not read the health and the wear of disks. That read wakes sleeping disks twice a day.").BoolVar(&p.SkipsSMART)
	c.Flag("pve.guest-agents", "Ask the agents of VMs for their file systems and their state: auto, on or off. auto asks only on nodes with qemu-server 9.2.22 or newer, because a request can make the thaw of a backup fail with an older one.").
		Default(string(guestwatch.Auto)).EnumVar((*string)(&p.GuestAgents), string(guestwatch.Auto), string(guestwatch.On), string(guestwatch.Off))
	c.Flag("pbs.token-file", "Check the backups on Proxmox Backup Server with the tokens in this file. Each line has a server, as its storage names it, and USER@REALM!NAME=SECRET.").
		Default(exporter.DefaultPBSTokenFile).IsSetByUser(&f.PBS.TokenGiven).StringVar(&f.PBS.TokenFile)
	c.Flag("pve.dropin.config", "Serve /pve with this pve.yml of prometheus-pve-exporter. Its environment variables PVE_USER, PVE_PASSWORD and so on work too.").PlaceHolder("FILE").StringVar(&p.DropinConfig)
	c.Flag("pve.dropin.target", "Allow HOST or HOST:PORT as target of /pve with the module default, or MODULE=HOST with another module. Repeat the flag to allow more targets (default: this machine).").PlaceHolder("HOST").StringsVar(&p.DropinTargets)
}

// addAPIFlags adds the flags that say how to reach the API. `quorate check` has them too.
func addAPIFlags(c *kingpin.CmdClause, p *exporter.PVEConfig) {
	p.Token = pve.NewSecret(os.Getenv(exporter.TokenVariable))
	c.Flag("pve.url", "Use the Proxmox VE API at this URL. Repeat the flag to add other nodes of the same cluster (default: this node).").PlaceHolder("URL").StringsVar(&p.URLs)
	c.Flag("pve.token-file", "Read the API token USER@REALM!NAME=SECRET from this file. It needs the role PVEAuditor on /. The variable "+exporter.TokenVariable+" can have the token instead, unless you give this flag. Without a token, the exporter does not use the API.").
		Default("/etc/quorate/pve-token").IsSetByUser(&p.TokenGiven).StringVar(&p.TokenFile)
	c.Flag("pve.ca-file", "Verify the certificate of the API with the CAs in this file. If it does not exist, the CAs of the system are used.").
		Default("/etc/pve/pve-root-ca.pem").IsSetByUser(&p.CAGiven).StringVar(&p.CAFile)
	c.Flag("pve.fingerprint", "Also trust the certificate with this SHA-256 fingerprint. Repeat the flag for each node.").
		PlaceHolder("SHA256").StringsVar(&p.Fingerprints)
}
