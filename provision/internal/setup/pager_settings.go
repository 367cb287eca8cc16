package setup

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// readPagerInputs fills in the parts of c that come from the cluster: its members, the number of guests, the stored settings with this
// run's flags applied, and the user's changes to the alerts.
func readPagerInputs(o *op.Op, c *install.Config) (err error) {
	if c.Members, err = o.Cluster(); err != nil {
		return err
	}
	guests, err := op.From(o, "", pve.ReadResources)
	if err != nil {
		return err
	}
	for _, g := range guests {
		if g.Type == "qemu" || g.Type == "lxc" {
			c.Guests++
		}
	}
	c.Guests = max(c.Guests, len(o.Want().Guests))

	stored, err := storedPagerSettings(o)
	if err != nil {
		return err
	}
	if c.Settings, err = stored.With(install.SettingFlags(o.Pager), o.Files.Read); err != nil {
		return err
	}
	for _, secret := range append(stored.Secrets(), c.Settings.Secrets()...) {
		o.Redact.Add(secret)
	}

	text, err := o.ReadFile(c.Members.Node, alertconfig.Path)
	if err != nil {
		return err
	}
	c.Alerts, err = alertconfig.Parse([]byte(text))
	return err
}

func storedPagerSettings(o *op.Op) (install.Settings, error) {
	text, err := o.ReadClusterFile(install.SettingsFile)
	if err != nil {
		return install.Settings{}, err
	}
	return install.ParseSettings(text)
}

// planPagerSettings plans to store the settings of the pager in /etc/pve. This comes before any pager gets them, so that an interrupted run
// can be continued without repeating its flags.
func planPagerSettings(o *op.Op, want install.Settings) ([]engine.Change, error) {
	stored, err := storedPagerSettings(o)
	if err != nil || stored == want {
		return nil, err
	}
	return []engine.Change{{
		Text: "save the settings of the pager in " + install.SettingsFile, Path: "files" + install.SettingsFile, To: "the flags", Action: engine.Create,
		Note: storeRemoval(stored, want),
		Do:   o.Do(func(o *op.Op) error { return o.WriteClusterFile(install.SettingsFile, want.Text()) }),
	}}, nil
}

// storeRemoval names the remote store that gets no more data with the wanted settings, or returns "". A new login is no removal.
func storeRemoval(stored, want install.Settings) string {
	old, err := url.Parse(stored.RemoteWrite)
	if err != nil || old.Host == "" {
		return ""
	}
	if next, err := url.Parse(want.RemoteWrite); err == nil && next.Host == old.Host && next.Path == old.Path {
		return ""
	}
	return "removes the remote store at " + notify.PublicHost(old)
}

// pagerDisk reads the free space below /var/lib of a node, the space that the pager's Prometheus uses, and its installed disk limit.
func pagerDisk(o *op.Op, node string) (d install.Disk, err error) {
	text, err := o.Output(node, nodes.Query("df", "--block-size=1", "--output=avail", "/var/lib"))
	if err != nil {
		return d, err
	}
	_, free, _ := strings.Cut(text, "\n")
	if d.Free, err = strconv.ParseInt(strings.TrimSpace(free), 10, 64); err != nil {
		return d, fmt.Errorf("df on %s prints no free space: %q", node, text)
	}
	d.Free = max(d.Free, 1) // 0 would mean that the free space is unknown
	if d.Used, err = nodes.DiskUsage(o.Ctx, o.Nodes.Shell(node), install.DataDir); err != nil {
		return d, err
	}
	unit, err := o.ReadFile(node, install.PrometheusUnitFile)
	d.Limit = install.InstalledDiskLimit(unit)
	return d, err
}

// limitNotes returns a note with the limits of a node's pager. It adds advice if the disk is too small, or if the data is kept too briefly.
func limitNotes(c install.Config, n install.Node) []engine.Change {
	limits := c.Limits(n.Disk)
	note := engine.Change{Node: n.Name, Path: "limits", Action: engine.Noop, Text: limits.String()}
	switch lacking := install.Lacking(limits.Kept()); {
	case !n.Disk.Fits(limits.Disk):
		note.Note = fmt.Sprintf("the root disk has only %s free, so the data can fill it: make room, or lower --disk-limit", human.Size(n.Disk.Free))
	case len(lacking) > 0:
		note.Note = "this is too short for the alerts " + strings.Join(lacking, ", ") + ": raise --disk-limit or --retention of `quorate pager install`"
	case limits.Kept() < time.Duration(limits.Retention):
		note.Note = "to keep more, raise --disk-limit of `quorate pager install`"
	}
	return []engine.Change{note}
}

// contentNotes returns notes if the pagers store only some of the metrics, and if the user has changed the alerts.
func contentNotes(c install.Config) (notes []engine.Change) {
	if c.Limits(install.Disk{}).Lean {
		notes = append(notes, engine.Change{
			Path: "series", Action: engine.Noop,
			Text: "the cluster is large, so the pagers store only the metrics that a rule, a dashboard or a command reads",
			Note: "`quorate pager install --keep-all-series` also stores the others, such as smartctl_*",
		})
	}
	if summary := c.Alerts.Summary(); summary != "" {
		notes = append(notes, engine.Change{Path: "alerts", Action: engine.Noop, Text: alertconfig.Path + " " + summary})
	}
	return notes
}
