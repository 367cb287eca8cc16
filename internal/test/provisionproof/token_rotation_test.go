package provisionproof

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

func TestAnInterruptedRotationKeepsTheRightsAndSettingsOfTheToken(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	fleet, err := w.Fleet()
	must(t, err)
	defer fleet.Close()
	api := fleet.API("pve1")

	m := w.Spec.Spec.Monitoring
	id := m.User + "!" + m.Token.ID
	path := "/access/users/" + m.User + "/token/" + m.Token.ID
	must(t, api.Do(t.Context(), "PUT", path, pve.Params{"comment": "also for Zabbix"}, nil))
	must(t, api.Do(t.Context(), "PUT", "/access/acl", pve.Params{"path": "/vms", "roles": "PVEAuditor", "tokens": id}, nil))

	for _, request := range []string{"DELETE " + path, "POST " + path, "PUT /access/acl"} {
		ctx, kill := context.WithCancel(t.Context())
		first := start(ctx, t, w, monitoringWith(steps.Flags{RotateToken: true}), func(what string, _ bool) error {
			if strings.Contains(what, request) {
				kill()
			}
			return ctx.Err()
		})
		kill()
		if first.code == operation.ExitOK {
			t.Fatalf("the run was not interrupted before %s", request)
		}
		expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)

		acl, err := pve.Read[[]proxmox.ACL](t.Context(), api, "/access/acl")
		must(t, err)
		hasRight := slices.ContainsFunc(acl, func(r proxmox.ACL) bool { return r.UGID == id && r.Path == "/vms" })
		token, err := pve.Read[pve.Token](t.Context(), api, path)
		must(t, err)
		if !hasRight || token.Comment != "also for Zabbix" {
			t.Fatalf("interrupted before %s: the token is %+v, and the rights are %+v", request, token, acl)
		}
		if _, err := w.Files.Read(m.Token.SecretOut + ".pending"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("interrupted before %s: the marker file is left: %v", request, err)
		}
		expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK, "Nothing to change")
	}

	pending := m.Token.SecretOut + ".pending"
	must(t, w.Files.Write(pending, []byte(`{"version":2,"rights":"all"}`), 0o600))
	refused(t, w, monitoringWith(steps.Flags{}), "is from a newer version of Quorate")

	must(t, w.Files.Write(pending, []byte(`{"privsep":true,"comment":"from 0.9.0","expire":0,"rights":null}`), 0o600))
	expect(t, w, monitoringWith(steps.Flags{}), operation.ExitOK)
	if token, err := pve.Read[pve.Token](t.Context(), api, path); err != nil || token.Comment != "from 0.9.0" {
		t.Errorf("after a file without a version, the token is %+v: %v", token, err)
	}
}

func TestARunForSomeNodesKeepsTheTokenOfTheOthersValid(t *testing.T) {
	const day = 24 * 60 * 60
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	w.Fake.SetTokenPolicy("max-lifetime=7776000")
	apply(t, w)
	onlyPVE1 := func(flags steps.Flags) command {
		return func(ctx context.Context, s *provision.Session) (int, error) {
			s.Options.Nodes = []string{"pve1"}
			return monitoringWith(flags)(ctx, s)
		}
	}

	t.Run("--rotate-token is refused", func(t *testing.T) {
		refused(t, w, onlyPVE1(steps.Flags{RotateToken: true}), "all nodes need the new secret: run the command without --nodes")
	})

	t.Run("a token that expires soon is not renewed", func(t *testing.T) {
		fleet, err := w.Fleet()
		must(t, err)
		defer fleet.Close()
		m := w.Spec.Spec.Monitoring
		path := "/access/users/" + m.User + "/token/" + m.Token.ID
		must(t, fleet.API("pve1").Do(t.Context(), "PUT", path, pve.Params{"expire": w.Fake.Now().Unix() + 10*day}, nil))

		expect(t, w, onlyPVE1(steps.Flags{}), operation.ExitOK, "Nothing to change")
	})

	t.Run("an interrupted replacement is not continued", func(t *testing.T) {
		must(t, w.Files.Write(w.Spec.Spec.Monitoring.Token.SecretOut+".pending", []byte("{}"), 0o600))
		refused(t, w, onlyPVE1(steps.Flags{}), "all nodes need the new secret: run the command without --nodes")
	})
}

func TestATokenIsReplacedOnlyIfAllExportersGetTheNewOne(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 4, oneOSD, onlyExporter), pvesim.V93)
	w.Fake.SetTokenPolicy("max-lifetime=7776000")
	apply(t, w)
	const path = "/access/users/quorate@pve/token/exporter"
	runAsRoot(t, w, 1, fmt.Sprintf("pvesh set %s --expire %d", path, w.Now().AddDate(0, 0, 10).Unix()), "")

	target := func(names ...string) func(*provision.Session) {
		return func(s *provision.Session) { s.Options.Target = names }
	}
	both := target("monitoring", "exporter")
	rotate := func(s *provision.Session) { s.RotateToken = true }

	for advice, limit := range map[string]func(*provision.Session){
		"use --target monitoring,exporter": target("monitoring"),
		"without --nodes":                  func(s *provision.Session) { s.Options.Nodes = []string{"pve1"} },
		"add exporter: {install: true}":    func(s *provision.Session) { s.Spec.Spec.Monitoring.Exporter.Install = false },
		"a cluster file that has pve4":     omitLastNode,
	} {
		t.Run(advice, func(t *testing.T) {
			refused(t, w, applyEdited(both, limit, rotate), advice)
			expect(t, w, applyEdited(both, limit), operation.ExitOK, "this run does not renew it", advice, "0 changes made")
		})
	}

	t.Run("only the step exporter", func(t *testing.T) {
		refused(t, w, applyEdited(target("exporter"), rotate), "use --target monitoring,exporter")
		expect(t, w, applyEdited(target("exporter")), operation.ExitOK, "Nothing to change")
	})

	failing := func(t *testing.T, node, file string) {
		start(t.Context(), t, w, applyEdited(both, rotate), func(what string, _ bool) error {
			if strings.HasPrefix(what, node) && strings.Contains(what, file) {
				return errors.New("input/output error")
			}
			return nil
		})
	}
	old, _, _ := w.Fake.FileOf(4, installedToken)

	t.Run("a node cannot be read", func(t *testing.T) {
		failing(t, "pve3", installedToken)
		allNodesHave(t, w, installedToken, old)
		sourcesAre(t, w, ui.OK, "all")
	})

	t.Run("the upgrade of the first exporter fails", func(t *testing.T) {
		w.Program = built("newer")
		failing(t, "pve1", theProgram+".new")
		if now, _, _ := w.Fake.FileOf(4, installedToken); now == old {
			t.Error("pve4 has the old token")
		}
		sourcesAre(t, w, ui.OK, "all")
	})

	t.Run("the token was deleted", func(t *testing.T) {
		apply(t, w)
		runAsRoot(t, w, 1, "pvesh delete "+path, "")
		apply(t, w)
		sourcesAre(t, w, ui.OK, "all")
	})
}
