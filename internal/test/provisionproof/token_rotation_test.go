package provisionproof

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/steps"
)

func TestAnInterruptedRotationKeepsTheRightsAndSettingsOfTheToken(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V92, 3, oneOSD, monitored), pvesim.V92)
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
		if first.code == engine.ExitOK {
			t.Fatalf("the run was not interrupted before %s", request)
		}
		expect(t, w, monitoringWith(steps.Flags{}), engine.ExitOK)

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
		expect(t, w, monitoringWith(steps.Flags{}), engine.ExitOK, "Nothing to change")
	}
}

func TestARunForSomeNodesKeepsTheTokenOfTheOthersValid(t *testing.T) {
	const day = 24 * 60 * 60
	w := machinesFor(t, smallFile(t, pvesim.V92, 3, oneOSD, monitored), pvesim.V92)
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

		expect(t, w, onlyPVE1(steps.Flags{}), engine.ExitOK, "Nothing to change")
	})

	t.Run("an interrupted replacement is not continued", func(t *testing.T) {
		must(t, w.Files.Write(w.Spec.Spec.Monitoring.Token.SecretOut+".pending", []byte("{}"), 0o600))
		refused(t, w, onlyPVE1(steps.Flags{}), "all nodes need the new secret: run the command without --nodes")
	})
}
