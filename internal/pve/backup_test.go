package pve

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
)

// Proxmox VE reports no guest here, because it counts disabled jobs.
func TestGuestsOfDisabledJobsAreNotBackedUp(t *testing.T) {
	const guests = `[{"id":"node/a","type":"node","node":"a"},
		{"id":"qemu/100","type":"qemu","vmid":100,"status":"stopped","node":"a","pool":"prod"},
		{"id":"lxc/101","type":"lxc","vmid":101,"status":"stopped","node":"b"},
		{"id":"qemu/102","type":"qemu","vmid":102,"status":"stopped","node":"b","template":1}]`
	for _, tt := range []struct {
		jobs     string
		want     []int64
		disabled []int64 // the guests with HasDisabledJob
	}{
		{`[]`, nil, nil},
		{`[{"id":"x","all":1}]`, nil, nil},
		{`[{"id":"x","all":1,"enabled":0}]`, []int64{100, 101, 102}, []int64{100, 101, 102}},
		{`[{"id":"x","all":1,"enabled":0},{"id":"y","all":1,"exclude":"101","enabled":1}]`, []int64{101}, nil},
		{`[{"id":"x","all":1,"enabled":0},{"id":"y","vmid":"100,102"}]`, []int64{101}, nil},
		{`[{"id":"x","all":1,"enabled":0},{"id":"y","pool":"prod"}]`, []int64{101, 102}, nil},
		{`[{"id":"x","all":1,"enabled":0},{"id":"y","all":1,"node":"b"}]`, []int64{100}, nil},
		{`[{"id":"x","vmid":"101,102","enabled":0},{"id":"y","vmid":"100,102"}]`, []int64{101}, []int64{101}},
	} {
		a := newAuthority(t)
		server := a.serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			data := map[string]string{"/api2/json/cluster/backup": tt.jobs, "/api2/json/cluster/resources": guests}[r.URL.Path]
			if data == "" {
				data = "[]"
			}
			_, _ = io.WriteString(w, fmt.Sprintf(`{"data":%s}`, data))
		}))
		all, err := a.client(t, nil, server).NotBackedUp(t.Context())
		var got, disabled []int64
		for _, g := range all {
			got = append(got, g.VMID.V)
			if g.HasDisabledJob {
				disabled = append(disabled, g.VMID.V)
			}
		}
		if err != nil || !slices.Equal(got, tt.want) || !slices.Equal(disabled, tt.disabled) {
			t.Errorf("%s: got %v and %v, %v, want %v and %v", tt.jobs, got, disabled, err, tt.want, tt.disabled)
		}
	}
}
