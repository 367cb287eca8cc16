package setup

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/exporter/webconfig"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// secretPlaceholder stands for the CA and the password while a plan is made before they exist.
const secretPlaceholder = "not made yet"

// pagerConfig returns the configuration of the pagers, from the cluster file and from what is installed on the nodes.
func pagerConfig(o *op.Op) (c install.Config, err error) {
	m := o.Want().Monitoring
	c = install.Config{Cluster: o.Name(), Exporter: cmp.Or(m.Exporter.Port, nodes.ExporterPort)}

	// The nodes are read first. A check with an API token ends there, so its machine needs no file with the addresses for alerts.
	security, err := readSecurity(o)
	if err != nil {
		return c, err
	}
	if err := checkReachable(o, security); err != nil {
		return c, err
	}
	if c.Program, err = installedProgram(o); err != nil {
		return c, err
	}
	if c.Notify, err = pagerAddresses(o); err != nil {
		return c, err
	}
	for _, a := range c.Notify {
		if a.HasSecret() {
			o.Redact.Add(a.URL)
		}
	}
	if err := readPagerInputs(o, &c); err != nil {
		return c, err
	}

	if security.on {
		// The step "exporter", which runs earlier, creates missing secrets. Until then, placeholders make the plan list the same files as
		// it will with the real secrets.
		c.CA = cmp.Or(security.secrets.Trusted(), secretPlaceholder)
		c.Password = cmp.Or(security.secrets.Login, secretPlaceholder)
		c.PeerSecret = c.Password
	}

	// Sort the nodes, because different commands list them in different orders. A changed order would change the generated files, and
	// restart all pagers.
	byName := func(a, b spec.Node) int { return cmp.Compare(a.Name, b.Name) }
	for _, n := range slices.SortedFunc(slices.Values(o.Want().Nodes), byName) {
		if !n.Management.IsValid() {
			return c, op.Advise(errors.New("its address is unknown"), n.Name, "start the node, or write its name and address into /etc/hosts")
		}

		node := install.Node{Name: n.Name, Addr: n.Management}
		needsLogin, err := readExporterAccess(o, &node)
		if err != nil {
			return c, err
		}
		node.TLS = node.TLS || security.on
		if needsLogin && c.Password == "" {
			// The login comes from the user's own web configuration. The pager then uses a password that is derived from corosync's
			// authkey.
			sums, err := o.Sums(n.Name, secure.AuthkeyPath)
			if err != nil {
				return c, err
			}
			c.Password = secure.PagerPassword(sums[secure.AuthkeyPath])
			o.Redact.Add(c.Password)
		}
		c.Nodes = append(c.Nodes, node)

		// c.Pagers also includes an installed pager that this run does not change. Its Alertmanager must stay a peer of the others, or each
		// message would be sent twice.
		unit, err := o.ReadFile(n.Name, pager.AlertmanagerUnitFile)
		if err != nil {
			return c, err
		}
		if unit != "" || slices.Contains(m.Pager.Nodes, n.Name) {
			if node.Disk, err = pagerDisk(o, n.Name); err != nil {
				return c, err
			}
			c.Pagers = append(c.Pagers, node)
		}
	}

	if !security.on {
		c.PeerSecret, err = peerSecretWithOwnTLS(o, c.Nodes)
	}
	return c, err
}

// pagerLogin returns the login for the Alertmanager and the relay of a node. An installed one is kept.
func pagerLogin(o *op.Op, node string) (install.Login, error) {
	password, err := o.ReadFile(node, pager.PasswordFile)
	if err != nil {
		return install.Login{}, err
	}
	webConfig, err := o.ReadFile(node, install.WebConfigFile)
	if err != nil {
		return install.Login{}, err
	}
	login, err := install.KeepOrCreateLogin(password, webConfig)
	o.Redact.Add(login.Password)
	return login, err
}

// installedProgram returns the path of quorate on the nodes, for the units of the pager. If this run installs the exporter, that is where
// the exporter step puts it. Otherwise it is a path that exists on all nodes that get a pager.
func installedProgram(o *op.Op) (string, error) {
	m := o.Want().Monitoring
	if m.Exporter.Install {
		asPackage, err := installsPackage(o)
		if err != nil {
			return "", err
		}
		if asPackage {
			return packagedPath, nil
		}
		return programPath, nil
	}

	paths := nodes.ProgramPaths()
	for _, n := range m.Pager.Nodes {
		var err error
		if paths, err = o.Existing(n, paths...); err != nil {
			return "", err
		}
		if len(paths) == 0 {
			err := errors.New("quorate is not installed, and the pager needs it")
			return "", op.Advise(err, n, "run `quorate setup`, which installs it on every node")
		}
	}
	return paths[0], nil
}

// These match the flags in /etc/default/quorate that change how the pager must connect to the exporter. They skip lines that are commented
// out.
var (
	listenFlag    = regexp.MustCompile(`(?m)^[^#\n]*(?:--web\.listen-address[= ]|QUORATE_LISTEN_ADDRESS=)["']?[^"'\s]*:(\d+)`)
	webConfigFlag = regexp.MustCompile(`(?m)^[^#\n]*--web\.config\.file[= ]["']?([^"'\s]+)`)
)

// readExporterAccess reads the user's own flags and web configuration of a node's exporter. It sets n.Port and n.TLS from them, and returns
// whether the exporter requires a login.
func readExporterAccess(o *op.Op, n *install.Node) (login bool, err error) {
	flags, err := o.ReadFile(n.Name, packaging.FlagsFile)
	if err != nil {
		return false, err
	}
	if found := listenFlag.FindStringSubmatch(flags); found != nil {
		n.Port, _ = strconv.Atoi(found[1])
	}

	found := webConfigFlag.FindStringSubmatch(flags)
	if found == nil {
		return false, nil
	}
	text, err := o.ReadFile(n.Name, found[1])
	if err != nil {
		return false, err
	}
	web, err := webconfig.Parse(found[1], []byte(text))
	if err != nil {
		return false, fmt.Errorf("on %s: %w", n.Name, err)
	}
	n.TLS = web.HasTLS()
	return web.HasUsers(), nil
}
