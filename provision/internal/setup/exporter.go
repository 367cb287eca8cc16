package setup

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/packaging"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// Exporter returns the step that installs quorate with its API token and its Ceph user, on one node after the other. The step fails at the
// first exporter that does not start, so a faulty version reaches only one node. The step also writes the list of targets for Prometheus.
func Exporter(e *op.Env) engine.Step {
	m := e.Want().Monitoring
	s := engine.Step{
		Name:   "exporter",
		Title:  "program, API token and service on every node",
		Needs:  []string{"monitoring", "ceph-mgrs"},
		Unused: !m.Exporter.Install && m.Cephx.Name == "" && m.Targets == "",
		Plan:   e.Plan(planExporters),

		PartialPlan: true,
	}
	if m.Exporter.Install {
		hint := "check `journalctl -u " + exporterUnit + "` on "
		s.Wait = e.WaitUntilNone("the exporter to run on all nodes", op.AnswerLimit, hint, ExportersDown)
	}
	return s
}

const (
	exporterUnit      = "quorate" // also the name of the Debian package
	exporterTokenPath = "/etc/quorate/pve-token"

	programPath  = "/usr/local/bin/quorate"
	packagedPath = packaging.PackagedProgram
	unitPath     = "/etc/systemd/system/quorate.service"
	dropInPath   = packaging.DropInFile

	programUpload    = programPath + ".new"        // renamed to programPath once it is complete
	exporterStateDir = "/var/lib/quorate-exporter" // the StateDirectory of the unit

	// The Debian package is uploaded to packageUpload, and moved to packagePath after its installation. So if packagePath exists, the
	// package is managed by quorate and not by hand.
	packageUpload = "/var/cache/quorate/upload/quorate.deb"
	packagePath   = "/var/cache/quorate/quorate.deb"

	// fileHeader is the first line of the systemd files that quorate writes. A file without it belongs to the user.
	fileHeader = "# Written by `quorate provision apply`.\n"
)

// ExportersDown lists the nodes on which the exporter does not run.
func ExportersDown(o *op.Op) ([]string, error) {
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
		if active, err := o.IsActive(node, exporterUnit); err != nil || active {
			return nil, err
		}
		return []string{node}, nil
	})
}

// An exporterInstall is what the service of the exporter needs on every node.
type exporterInstall struct {
	files  []nodeFile
	token  string // the API token with its secret; "" if the secret is not known yet
	rotate bool   // the step "monitoring", which runs earlier, creates or replaces the token in this run

	security securityState
}

func readExporterInstall(o *op.Op) (want exporterInstall, err error) {
	renewal, err := readTokenRenewal(o)
	if err != nil {
		return want, err
	}
	if renewal.required && !o.RunsStep("monitoring") {
		return want, errors.New("the API token needs a new secret, which the step monitoring creates: use --target monitoring,exporter")
	}
	want.rotate = renewal.due && renewal.obstacle == "" && o.RunsStep("monitoring")

	prometheus, err := prometheusURL(o)
	if err != nil {
		return want, err
	}
	if want.security, err = readSecurity(o); err != nil {
		return want, err
	}
	if want.files, err = exporterFiles(o, want.security.choice, prometheus); err != nil {
		return want, err
	}
	want.token, err = knownToken(o)
	return want, err
}

// planExporters plans the step "exporter": first the secrets and the Ceph user of the cluster, then the files and the service of each node,
// and last the list of targets for Prometheus.
func planExporters(o *op.Op) (changes []engine.Change, err error) {
	m := o.Want().Monitoring
	var want exporterInstall
	if m.Exporter.Install {
		if want, err = readExporterInstall(o); err != nil {
			return nil, err
		}
		if changes, err = planSecrets(o, want.security); err != nil {
			return nil, err
		}
		ca, err := planCA(o, want.security)
		if err != nil {
			return nil, err
		}
		access, err := planAccessChoice(o, want.security)
		if err != nil {
			return nil, err
		}
		changes = slices.Concat(access, changes, ca)
	}

	withCeph, err := needsCephUser(o)
	if err != nil {
		return nil, err
	}
	keyring := ""
	if withCeph {
		if keyring, err = cephKeyring(o); err != nil {
			return nil, err
		}
		if keyring == "" {
			changes = append(changes, planCephUser(o.Env))
		}
		keyType, err := planKeyType(o, keyring)
		if err != nil {
			return nil, err
		}
		changes = append(changes, keyType...)
	}

	ofNodes, err := op.OnNodes(o, o.Names(), func(o *op.Op, node string) (key []engine.Change, err error) {
		if withCeph {
			key, err = planKeyring(o, node, keyring)
		}
		if err != nil || !m.Exporter.Install {
			return key, err
		}
		service, err := planExporter(o, node, want)
		return append(key, service...), err
	})
	if err != nil {
		return nil, err
	}

	targets, err := planTargets(o.Env)
	if err != nil {
		return nil, err
	}
	nodesChange := len(ofNodes) > 0
	opening := planOpenAccess(o, want.security, nodesChange)
	caNote := unlimitedCANote(o.Env, want.security, nodesChange)
	browserNote := uncoveredNodesNote(o.Env, want.security, nodesChange)
	return slices.Concat(changes, ofNodes, opening, caNote, browserNote, targets), nil
}

// fileChange returns the change that writes or replaces a file. have is the present content or checksum of the file, or "" if the file does
// not exist. have only decides whether the plan shows a creation or an update.
func fileChange(e *op.Env, node, text, path, have, to string, do func(*op.Op) error) engine.Change {
	c := engine.Change{Node: node, Text: text, Path: path, To: to, Action: engine.Create, Do: e.Do(do)}
	if have != "" {
		c.From = "another"
		c.Action = engine.Update
	}
	return c
}

// planExporter plans the files and the service of one node.
func planExporter(o *op.Op, node string, want exporterInstall) ([]engine.Change, error) {
	active, err := o.IsActive(node, exporterUnit)
	if err != nil {
		return nil, err
	}
	// The changes run the commands in stop before they replace a file, so that the exporter does not run with a mix of old and new files.
	// If the run is interrupted, the exporter stays stopped, and the next run starts it when all files are new.
	var stop []nodes.Command
	if active {
		stop = []nodes.Command{nodes.Change("systemctl", "stop", exporterUnit)}
	}

	// The change that writes the certificate comes before those of the other files. The installation of the Debian package starts the
	// exporter, and an exporter whose flags require TLS does not start without its certificate.
	before, after, err := planCertificate(o, node, want.security, stop)
	if err != nil {
		return nil, err
	}
	files, err := planExporterFiles(o, node, want.files, stop)
	if err != nil {
		return nil, err
	}
	changes := slices.Concat(before, files, after)

	have, err := o.ReadFile(node, exporterTokenPath)
	if err != nil {
		return nil, err
	}
	isFirstToken := want.token == "" && have == "" // an earlier step creates it, so its secret is not known yet
	isOutdated := want.token != "" && have != want.token
	if isFirstToken || want.rotate || isOutdated {
		to := "as in " + o.TokenFile()
		write := func(o *op.Op) error { return writeToken(o, node, stop) }
		text := "write the API token to " + exporterTokenPath
		changes = append(changes, fileChange(o.Env, node, text, "token"+exporterTokenPath, have, to, write))
	}

	if !active || len(changes) > 0 {
		changes = append(changes, engine.Change{
			Node: node, Text: "start the service " + exporterUnit, Path: "service/" + exporterUnit, To: "running", Action: engine.Create,
			Do: o.Do(func(o *op.Op) error { return o.Run(node, nodes.StartService(exporterUnit)...) }),
		})
	}
	return changes, nil
}

// writeToken runs the commands in stop, which stop the exporter, and then writes the API token to the node.
func writeToken(o *op.Op, node string, stop []nodes.Command) error {
	path := o.TokenFile()
	token, err := knownToken(o)
	if err != nil {
		return err
	}
	if token == "" {
		return op.Advise(fmt.Errorf("neither %s nor a node has the secret of the API token", path), node, "create a new secret with --rotate-token")
	}
	if err := o.Run(node, stop...); err != nil {
		return err
	}
	return o.Run(node, nodes.WriteFile(exporterTokenPath, "0600", []byte(token)))
}

// planTargets plans the list of scrape targets for the user's Prometheus. The file is on the machine that runs this command.
func planTargets(e *op.Env) ([]engine.Change, error) {
	path := e.Want().Monitoring.Targets
	if path == "" {
		return nil, nil
	}
	want := targetsFile(e)
	have, err := e.LocalFile(path)
	if err != nil || have == want {
		return nil, err
	}
	to := fmt.Sprintf("%d targets", len(e.Names()))
	write := func(*op.Op) error { return e.Files.Write(path, []byte(want), 0o644) }
	return []engine.Change{fileChange(e, "", "write the list of "+to+" for Prometheus to "+path, "targets/"+path, have, to, write)}, nil
}

// targetsFile returns the content of the file for file_sd_configs of Prometheus. The targets are host names and not addresses, because
// alerts show them to the user.
func targetsFile(e *op.Env) string {
	type group struct {
		Targets []string          `json:"targets"`
		Labels  map[string]string `json:"labels"`
	}
	g := group{Labels: map[string]string{"cluster": e.Name()}}
	for _, n := range e.Names() {
		g.Targets = append(g.Targets, fmt.Sprintf("%s:%d", n, e.Want().Monitoring.Exporter.Port))
	}
	b, _ := json.MarshalIndent([]group{g}, "", "  ") // there are only strings, so this cannot fail
	return string(b) + "\n"
}
