package setup

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// accessPath identifies TLS and the login in a plan. It is not the path of a file.
const accessPath = "secure"

// installedAccess says who can read the exporters before a run. Each field lists nodes.
type installedAccess struct {
	secured    []string // with the certificate and the login of the cluster
	ownTLS     []string // the user has set --web.config.file
	chosenOpen []string // with the line packaging.OpenByChoice
	localOnly  []string // the package was never set up, and serves only its own machine
}

// readInstalledAccess reads the flags of all exporters.
func readInstalledAccess(o *op.Op) (a installedAccess, err error) {
	type files struct{ node, dropIn, flags string }
	all, err := op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]files, error) {
		dropIn, err := o.ReadFile(node, dropInPath)
		if err != nil {
			return nil, err
		}
		flags, err := o.ReadFile(node, packaging.FlagsFile)
		return []files{{node, dropIn, flags}}, err
	})

	for _, f := range all {
		if webConfigFlag.MatchString(f.flags) {
			a.ownTLS = append(a.ownTLS, f.node)
		}
		switch {
		case usesClusterLogin(f.dropIn):
			a.secured = append(a.secured, f.node)
		case strings.Contains(f.dropIn, packaging.OpenByChoice):
			a.chosenOpen = append(a.chosenOpen, f.node)
		case isLocalOnly(f.dropIn) && !listenFlag.MatchString(f.flags): // the user's address overrides the drop-in
			a.localOnly = append(a.localOnly, f.node)
		}
	}
	return a, err
}

// isLocalOnly reports whether a drop-in is the one that the first installation of the package writes.
func isLocalOnly(dropIn string) bool { return strings.Contains(dropIn, packaging.LocalOnlySetting) }

// openExporters returns the nodes with an exporter that other machines can read without TLS and a login. A stopped exporter counts too.
func openExporters(o *op.Op, a installedAccess) ([]string, error) {
	closed := slices.Concat(a.secured, a.ownTLS, a.localOnly)
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
		if slices.Contains(closed, node) {
			return nil, nil
		}
		unit, err := o.ReadFile(node, unitPath)
		if err != nil {
			return nil, err
		}
		if unit != "" {
			return []string{node}, nil
		}
		if hasPackage, err := o.HasPackage(node, exporterUnit); err != nil || !hasPackage {
			return nil, err
		}
		return []string{node}, nil
	})
}

// An accessChoice says whether the exporters have TLS and a login after a run, and why.
type accessChoice int

const (
	accessUnchanged accessChoice = iota // no TLS of the cluster, and no answer is stored
	accessUndecided                     // as accessUnchanged, but the run must ask
	accessOpen                          // the user has chosen --no-secure, now or earlier
	accessSecure
)

// chooseAccess decides whether the exporters have TLS and a login after this run. The loss of the secrets does not turn them off; only an
// answer of the user does.
func chooseAccess(o *op.Op, s securityState) accessChoice {
	installsExporters := runsExporterStep(o)
	answer := o.Secure
	if answer == nil && installsExporters {
		answer = o.Want().Monitoring.Exporter.Secure
	}

	switch {
	case answer != nil && *answer:
		return accessSecure
	case answer != nil:
		return accessOpen
	case s.wasSecure:
		return accessSecure
	case len(s.chosenOpen) > 0:
		return accessOpen
	case !installsExporters, len(s.ownTLS) == len(o.Names()):
		return accessUnchanged
	case len(s.open) == 0 && len(s.ownTLS) == 0: // a new installation
		return accessSecure
	case o.SomeNodes, o.InJob: // these runs cannot take an answer, and the removal of a dead node must not wait for one
		return accessUnchanged
	}
	return accessUndecided
}

// planAccessChoice refuses a run that needs an answer first, and one that would change TLS or its secrets without all nodes and pagers. It
// also names the effect of TLS on exporters that were open.
func planAccessChoice(o *op.Op, s securityState) ([]engine.Change, error) {
	if s.choice == accessUndecided {
		c := engine.Change{Path: accessPath, Text: "choose whether the exporters get TLS and a login"}
		return []engine.Change{op.Forbidden(c, "anyone who reaches them can read them, but with TLS your own Prometheus and Grafana need "+
			"new settings. Run `quorate setup` with --secure or --no-secure. For `provision apply`, set spec.monitoring.exporter.secure "+
			"to true or false. The answer is stored; see docs/guides/tls.md")}, nil
	}

	c := engine.Change{Path: accessPath, To: "on", Text: "turn on TLS and the login"}
	flag := "--secure"
	switch {
	case s.on && s.wasSecure && s.secrets.CA == "": // the secrets were deleted, and the pagers have the old ones
		c.Text = "replace the CA and the login of the pagers"
	case s.on == s.wasSecure:
		return nil, nil
	case !s.on:
		c = engine.Change{Path: accessPath, To: "off", Text: "turn off TLS and the login"}
		flag = "--no-secure"
	}
	leftOut, err := pagersLeftOut(o)
	switch {
	case err != nil:
		return nil, err
	case len(leftOut) > 0:
		return []engine.Change{op.Forbidden(c, "this run does not update the pagers on "+strings.Join(leftOut, ", ")+
			", so they could no longer read the exporters: run `quorate setup "+flag+"` first")}, nil
	case !s.on && o.SomeNodes:
		return []engine.Change{op.Forbidden(c, "all nodes must change together: run the command without --nodes")}, nil
	case len(s.open) == 0:
		return nil, nil
	}
	return []engine.Change{{
		Path: accessPath, Action: engine.Noop,
		Text: "your own Prometheus and Grafana cannot read the exporters until they have the CA and the password",
		Note: "`quorate setup` prints the new scrape job at its end; see docs/guides/tls.md",
	}}, nil
}

// checkReachable returns an error if an exporter serves only its own machine after this run, so that no pager could read it.
func checkReachable(o *op.Op, s securityState) error {
	if len(s.localOnly) == 0 || runsExporterStep(o) {
		return nil
	}
	err := errors.New("the pagers could not read the exporters on " + strings.Join(s.localOnly, ", ") + ", which listen only on localhost")
	return op.Advise(err, "", "run `quorate setup` first")
}

func runsExporterStep(o *op.Op) bool {
	return o.Want().Monitoring.Exporter.Install && o.RunsStep("exporter")
}

// pagersLeftOut returns the nodes with a pager that this run does not update.
func pagersLeftOut(o *op.Op) ([]string, error) {
	installed, err := nodesWith(o, pager.AlertmanagerUnitFile, func(unit string) bool { return unit != "" })
	if err != nil || !o.RunsStep("pager") {
		return installed, err
	}
	return slices.DeleteFunc(installed, func(node string) bool { return slices.Contains(o.Want().Monitoring.Pager.Nodes, node) }), nil
}
