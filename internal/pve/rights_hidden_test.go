package pve

import (
	"net/http"
	"slices"
	"testing"
)

// hiddenRepairs returns the repairs for the token hide@pve!quorate, if the API gives these two answers.
func hiddenRepairs(t *testing.T, acl, permissions string) (repairs []string) {
	t.Helper()
	api := http.NewServeMux()
	api.Handle(apiPrefix+"/access/acl", reply(acl))
	api.Handle(apiPrefix+"/access/permissions", reply(permissions))
	a := newAuthority(t)
	client := a.client(t, func(c *Config) { c.Auth.TokenID = "hide@pve!quorate" }, a.serve(t, api))

	hidden, err := client.HiddenPaths(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range hidden {
		repairs = append(repairs, h.Repair...)
	}
	return repairs
}

// The answers are from Proxmox VE 9.2.
func TestNoAccessIsFoundInTheAnswersOfARealNode(t *testing.T) {
	acl := read(t, "testdata/acl-noaccess-on-two-guests.json")
	permissions := read(t, "testdata/permissions-noaccess-on-two-guests.json")

	want := []string{
		"pveum acl delete /storage/nas --roles NoAccess --users hide@pve",
		"pveum acl delete /vms/102 --roles NoAccess --users hide@pve",
		"pveum acl delete /vms/202 --roles NoAccess --users hide@pve",
	}
	if got := hiddenRepairs(t, string(acl), string(permissions)); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestWhichEntriesOfTheACLHideAPath(t *testing.T) {
	const auditor = `{"Sys.Audit":1,"VM.Audit":1,"Datastore.Audit":1,"Pool.Audit":1}`
	for _, tt := range []struct {
		name, path, kind, who, role, propagate string
		held                                   string // the privileges on the path; "" if it is not listed
		repair                                 string
	}{
		{"the token", "/vms/100", "token", "hide@pve!quorate", "NoAccess", "1", "",
			"pveum acl delete /vms/100 --roles NoAccess --tokens 'hide@pve!quorate'"},
		{"a group of the user", "/vms/100", "group", "staff", "NoAccess", "1", "", "pveum acl modify /vms/100 --roles PVEAuditor --users hide@pve"},
		{"another group", "/vms/100", "group", "staff", "NoAccess", "1", auditor, ""},
		{"another user", "/vms/100", "user", "other@pve", "NoAccess", "1", "", ""},
		{"a pool", "/pool/prod", "user", "hide@pve", "NoAccess", "1", "", "pveum acl delete /pool/prod --roles NoAccess --users hide@pve"},
		{"another role on a pool", "/pool/prod", "user", "hide@pve", "PVESDNUser", "1", `{"SDN.Use":1}`, ""},
		{"a role without the privilege", "/storage/nas", "user", "hide@pve", "PVEVMUser", "1", `{"VM.Audit":1}`,
			"pveum acl modify /storage/nas --roles PVEAuditor --users hide@pve"},
		{"all guests", "/vms", "user", "hide@pve", "NoAccess", "1", "", "pveum acl delete /vms --roles NoAccess --users hide@pve"},
		{"only the parent of the guests", "/vms", "user", "hide@pve", "NoAccess", "0", "", ""},
		{"a node", "/nodes/pve1", "user", "hide@pve", "NoAccess", "0", "", "pveum acl delete /nodes/pve1 --roles NoAccess --users hide@pve"},
		{"a path without metrics", "/sdn", "user", "hide@pve", "NoAccess", "1", "", ""},
	} {
		acl := `{"path":"` + tt.path + `","type":"` + tt.kind + `","ugid":"` + tt.who + `","roleid":"` + tt.role + `","propagate":` + tt.propagate + `}`
		permissions := `"/":` + auditor
		if tt.held != "" {
			permissions += `,"` + tt.path + `":` + tt.held
		}

		var want []string
		if tt.repair != "" {
			want = []string{tt.repair}
		}
		if got := hiddenRepairs(t, `{"data":[`+acl+`]}`, `{"data":{`+permissions+`}}`); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, want)
		}
	}
}
