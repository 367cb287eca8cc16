package pve

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMissingRightsNamePrivilegePathAndMetric(t *testing.T) {
	const auditor = `{"Sys.Audit":1,"VM.Audit":1,"Datastore.Audit":1,"Pool.Audit":1}`
	for _, c := range []struct {
		name, permissions string
		lacking           []string // PRIVILEGE PATH, in order, each once
	}{
		{"auditor everywhere", `{"/":` + auditor + `,"/vms":` + auditor + `,"/nodes":` + auditor + `,"/storage":` + auditor + `}`, nil},
		{"auditor on / that propagates", `{"/":` + auditor + `}`, nil},
		{"auditor on / that does not propagate", `{"/":{"Sys.Audit":0,"VM.Audit":0,"Datastore.Audit":0}}`,
			[]string{"Sys.Audit /nodes", "VM.Audit /vms", "Datastore.Audit /storage"}},
		{"token without rights of its own", `{}`,
			[]string{"Sys.Audit /", "Sys.Audit /nodes", "VM.Audit /vms", "Datastore.Audit /storage"}},
		{"VM auditor", `{"/vms":{"VM.Audit":1}}`, []string{"Sys.Audit /", "Sys.Audit /nodes", "Datastore.Audit /storage"}},
		{"no access to guests", `{"/":` + auditor + `,"/vms":{}}`, []string{"VM.Audit /vms"}},
		{"one guest only", `{"/":{"Sys.Audit":1,"Datastore.Audit":1},"/vms/100":{"VM.Audit":1}}`, []string{"VM.Audit /vms"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			testkit.CheckLeaks(t)
			a := newAuthority(t)
			cl := a.client(t, nil, a.serve(t, reply(`{"data":`+c.permissions+`}`)))
			rights, err := cl.MissingRights(patient(t))
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, r := range rights {
				if s := r.Privilege + " " + r.Path; !slices.Contains(got, s) {
					got = append(got, s)
				}
				if !strings.Contains(r.String(), r.Metrics) {
					t.Errorf("%q does not name the metrics", r)
				}
			}
			if !slices.Equal(got, c.lacking) {
				t.Errorf("got %q, want %q", got, c.lacking)
			}
		})
	}
}

func TestTokenExpiryIsThatOfTheClientsTokenOrItsUser(t *testing.T) {
	for user, want := range map[string]int64{
		`{"expire":0,"tokens":{"quorate":{"expire":1805783667,"privsep":1},"other":{"expire":1}}}`: 1805783667,

		`{"expire":0,"tokens":{"quorate":{"expire":0}}}`:                   0,
		`{"expire":1805783667,"tokens":{"quorate":{"expire":0}}}`:          1805783667,
		`{"expire":1805783667,"tokens":{"quorate":{"expire":1905783667}}}`: 1805783667,
		`{"expire":1905783667,"tokens":{"quorate":{"expire":1805783667}}}`: 1805783667,
	} {
		a := newAuthority(t)
		c := a.client(t, nil, a.serve(t, reply(`{"data":`+user+`}`)))
		until, err := c.TokenExpiry(patient(t))
		if err != nil || until.IsZero() != (want == 0) || want > 0 && until.Unix() != want {
			t.Errorf("%s: %v, %v", user, until, err)
		}
	}
}

func TestRecordedRootLacksNothing(t *testing.T) {
	for _, name := range recorded(t, "recorded/*/access_permissions.json") {
		a := newAuthority(t)
		if missing, err := a.client(t, nil, a.serve(t, reply(string(read(t, name))))).MissingRights(patient(t)); err != nil || len(missing) > 0 {
			t.Errorf("%s: %v, %v", name, missing, err)
		}
	}
}

func FuzzPermissions(f *testing.F) {
	f.Add([]byte(`{"/":{"Sys.Audit":1},"/vms/100":{"VM.Audit":0}}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var held proxmox.Permissions
		if json.Unmarshal(b, &held) != nil {
			return
		}
		for _, r := range Rights() {
			if hasPrivilege(held, r.Path, r.Privilege) && len(held) == 0 {
				t.Fatal("rights out of nothing")
			}
		}
	})
}
