package connect

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/exporter/sites"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/connect/stack"
	"github.com/quorate/quorate/provision/engine"
)

const (
	// sharedPasswordFile has the password of all pages after the removal of the first cluster, whose password that was.
	sharedPasswordFile = instancesDir + "/shared-password"
	// sharedCAFile has the secure.Root. It exists only if the pages have had different CAs.
	sharedCAFile = instancesDir + "/shared-ca.pem"

	// watchName is the file with which an exporter reports a fault of Prometheus or Alertmanager. It has the addresses.
	watchName = "watch.json"
)

// A site is an instance that has a page, as it is after the run.
type site struct {
	instance
	sites.Site
	page secure.Page

	hasPassword bool // its file exists, and stays as the user has saved it
	isOn        bool // the run keeps it running
}

// An installation has what the instances of a machine share.
type installation struct {
	sites        []site // in the order in which they were connected
	password     string // opens each page; that of a further cluster opens only its own
	passwordFile string
	root         secure.Root
}

// readInstallation returns the sites among some instances.
func (r *Run) readInstallation(ctx context.Context, all []instance) (in installation, _ error) {
	connected, err := stack.Connected(r.Machine)
	if err != nil {
		return in, err
	}
	if err := r.readSharedPassword(&in); err != nil {
		return in, err
	}

	for _, c := range connected {
		k := slices.IndexFunc(all, func(i instance) bool { return i.record != nil && i.record.Cluster == c.Cluster })
		if k < 0 {
			continue
		}
		page, err := secure.ReadPage(all[k].dir(), r.Machine.Read)
		if err != nil {
			return in, err
		}
		hasPassword := page.Password != ""
		if page, err = page.WithLogin(); err != nil {
			return in, err
		}
		r.Redact.Add(page.Password)
		in.offerPassword(all[k], page)

		s, err := newSite(all[k], c, page)
		if err != nil {
			r.Machine.Log.Debug("an instance is left to its own run, because its page is incomplete", "unit", all[k].unit())
			continue
		}
		unit, err := r.Machine.Unit(ctx, s.unit())
		if err != nil {
			return in, err
		}

		// A run for all clusters enables each unit. On a restored machine, the checks of Prometheus need that before its turn.
		s.isOn = unit.Active || r.isForAll && !unit.Enabled
		s.hasPassword = hasPassword
		in.sites = append(in.sites, s)
	}

	in.root, err = r.Machine.Read(sharedCAFile)
	return in, err
}

func (r *Run) readSharedPassword(in *installation) error {
	text, err := r.Machine.Read(sharedPasswordFile)
	if text == nil || err != nil {
		return err
	}
	in.passwordFile = sharedPasswordFile
	in.password, err = secure.ParsePagePassword(sharedPasswordFile, text)
	r.Redact.Add(in.password)
	return err
}

// offerPassword makes the password of a page that of all pages, unless an earlier cluster has given one.
func (in *installation) offerPassword(i instance, page secure.Page) {
	if file := i.file(secure.PagePassword); in.passwordFile == "" || in.passwordFile == file {
		in.passwordFile = file
		in.password = page.Password
	}
}

// newSite fails for a page without a valid CA or certificate.
func newSite(i instance, e stack.Exporter, page secure.Page) (site, error) {
	secrets, err := secure.ParseSecrets(string(page.Secrets))
	if err != nil {
		return site{}, err
	}
	page, err = page.Under(nil)
	known := sites.Site{Cluster: e.Cluster, PageURL: e.PageURL, Port: e.Port, CA: secrets.Trusted(), Login: secrets.Login}
	return site{instance: i, Site: known, page: page}, err
}

// index returns the position of an instance among the sites, or -1.
func (in installation) index(i instance) int {
	return slices.IndexFunc(in.sites, func(s site) bool { return s.name == i.name })
}

// besides returns the sites of all other instances.
func (in installation) besides(i instance) []site {
	return slices.DeleteFunc(slices.Clone(in.sites), func(s site) bool { return s.name == i.name })
}

// join adds or replaces the site of the run. Then it chooses the password and the CA that serve all pages.
func (r *Run) join(in *installation, own site) (err error) {
	if k := in.index(own.instance); k >= 0 {
		in.sites[k] = own
	} else {
		in.sites = append(in.sites, own)
	}

	var pages []secure.Page
	for _, s := range in.sites {
		pages = append(pages, s.page)
	}
	if in.root, err = in.root.Joining(pages, r.Machine.Clock.Now()); err != nil {
		return err
	}
	for k, page := range pages {
		if in.sites[k].page, err = page.Under(in.root); err != nil {
			return err
		}
	}
	in.offerPassword(own.instance, own.page)
	return nil
}

// rootFiles returns the file of the root, if there is one.
func (in installation) rootFiles() []machine.File {
	if len(in.root) == 0 {
		return nil
	}
	text := "write a CA for all pages to " + sharedCAFile + "; the CAs that you have imported keep working"
	return []machine.File{{Path: sharedCAFile, Data: in.root, Mode: 0o644, Text: text}}
}

// sitesFile returns what the exporter of a site knows of the others.
func (in installation) sitesFile(s site) machine.File {
	var settings sites.Settings
	if in.password != s.page.Password {
		settings.SharedPassword = in.password
	}
	for _, other := range in.besides(s.instance) {
		settings.Others = append(settings.Others, other.Site)
	}

	file := s.privateFile(sites.File, settings.Text())
	if settings.Others != nil {
		file.Text = "write " + file.Path + ", so that the page shows the other clusters, and takes the password in " + in.passwordFile
	}
	return file
}

func (s site) watchFile(watched alertpath.Stack) machine.File {
	settings := alertpath.Settings{Cluster: s.Cluster, PageURL: s.PageURL, Command: "quorate connect --name " + s.name, Stack: watched}
	file := s.privateFile(watchName, settings.Text())
	file.Text = "write " + file.Path + ", so that the exporter reports a fault of Prometheus or Alertmanager"
	return file
}

// upgradedPorts returns the ports of the other exporters that othersStep restarts with the program of this run.
func (t *target) upgradedPorts() (ports []int) {
	for _, s := range t.shared.besides(t.instance) {
		if s.isOn {
			ports = append(ports, s.Port)
		}
	}
	return ports
}

// otherPasswords returns the passwords that the other exporters take after othersStep, by cluster.
func (t *target) otherPasswords() map[string]string {
	passwords := map[string]string{}
	for _, s := range t.shared.besides(t.instance) {
		passwords[s.Cluster] = s.page.Password
	}
	return passwords
}

// othersStep returns the step that gives the other exporters what all share: the program, the addresses, the password and the CA. That
// needs no answer of their clusters, so one that is off does not keep the others from getting new rules.
func (r *Run) othersStep(t *target) engine.Step {
	return r.stepForOthers(t.shared.besides(t.instance), func(s site) []machine.File {
		return append(t.shared.filesOfPage(s), s.watchFile(t.watched), s.credentialsFile(s.flags), s.dropInFile(t.programSum))
	})
}

// stepForOthers returns the step that writes some files of each site, and restarts it.
func (r *Run) stepForOthers(others []site, filesOf func(site) []machine.File) engine.Step {
	plan := func(ctx context.Context) (changes []engine.Change, _ error) {
		for _, s := range others {
			writes, err := r.Machine.PlanFiles(filesOf(s)...)
			if err != nil {
				return nil, err
			}
			changes = append(changes, writes...)
			if !s.isOn {
				continue
			}

			restart, err := r.Machine.PlanService(ctx, s.unit(), "restart", len(writes) > 0)
			if err != nil {
				return nil, err
			}
			changes = append(changes, restart...)
		}
		return changes, nil
	}
	return engine.Step{Name: "others", Title: "the exporters of the other clusters", Unused: len(others) == 0, Plan: plan}
}

// sharedRemoval returns the steps after which the other pages no longer show an instance, and still take the same password.
func (r *Run) sharedRemoval(ctx context.Context, i instance, ours []instance) ([]engine.Step, error) {
	shared := engine.Step{Name: "login", Title: "the password and the CA of all pages"}
	if len(ours) == 1 {
		shared.Plan = func(context.Context) ([]engine.Change, error) {
			return append(r.Machine.PlanRemoval(sharedPasswordFile), r.Machine.PlanRemoval(sharedCAFile)...), nil
		}
		shared.Unused = !r.Machine.Exists(sharedPasswordFile) && !r.Machine.Exists(sharedCAFile)
		return []engine.Step{shared}, nil
	}

	in, err := r.readInstallation(ctx, ours)
	if err != nil {
		return nil, err
	}
	in.sites = in.besides(i)
	// An exporter of 0.15.0 has no such file, and takes only its own password.
	others := slices.DeleteFunc(slices.Clone(in.sites), func(s site) bool { return !r.Machine.Exists(s.file(sites.File)) })

	password := machine.File{Path: sharedPasswordFile, Data: []byte(in.password + "\n"), Mode: 0o600}
	password.Text = "move the password of all pages to " + sharedPasswordFile
	shared.Plan = func(context.Context) ([]engine.Change, error) { return r.Machine.PlanFiles(password) }
	if shared.Unused = len(others) == 0 || in.passwordFile != i.file(secure.PagePassword); !shared.Unused {
		in.passwordFile = sharedPasswordFile
	}
	return []engine.Step{shared, r.stepForOthers(others, func(s site) []machine.File { return []machine.File{in.sitesFile(s)} })}, nil
}
