package collector

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/test/testkit"
)

// cephAPIData has answers of Proxmox VE 9.2 with Ceph 18, without the options of the manager's modules. The folder ceph of a state has
// Ceph's own answers at that time.
const cephAPIData = "testdata/ceph-api/"

// A cephAPI returns the body of /nodes/NODE/ceph/WHAT. A body with a message is an error.
type cephAPI func(node, what string) []byte

func (f cephAPI) Reply(_ context.Context, apiPath string) ([]byte, error) {
	body := f(strings.Split(apiPath, "/")[2], path.Base(apiPath))
	var refusal struct{ Message string }
	if json.Unmarshal(body, &refusal) == nil && refusal.Message != "" {
		return nil, &pve.Error{Kind: pve.Server, Status: 500, Text: refusal.Message}
	}
	return body, nil
}

func (f cephAPI) client() *ceph.APIClient {
	members := pve.Members{Node: "pve1"}
	for _, name := range []string{"pve1", "pve2", "pve3"} {
		members.Nodes = append(members.Nodes, pve.Member{Name: name, Online: pve.Bool{V: true, Known: true}})
	}
	return ceph.NewAPIClient(func(context.Context) (ceph.API, pve.Members, error) { return f, members, nil })
}

func recordedAnswer(t *testing.T, name string) []byte {
	body, err := os.ReadFile(name + ".json")
	if err != nil {
		t.Error(err)
	}
	return body
}

func cephSamples(t *testing.T, s ceph.Snapshot) []string {
	t.Helper()
	families, err := cephScrape(t, s, nil).Gather()
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(text(t, families), "\n"), func(l string) bool { return l == "" || l[0] == '#' })
}

func TestCephFromTheAPIAgreesWithCephsOwnAnswers(t *testing.T) {
	// In the second state, the used space has changed between the two recordings.
	for state, further := range map[string]string{"healthy": " ceph_cluster_total_used_raw", "osd-down-noout": ""} {
		dir := cephAPIData + state + "/"
		own := ceph.Snapshot{HasMon: true, HasMgr: true}
		var df struct{ Nodes []ceph.OSDUsage }
		fromAPI, err := cephAPI(func(_, what string) []byte { return recordedAnswer(t, dir+what) }).client().Ceph(t.Context())
		err = errors.Join(err,
			ceph.Unmarshal(recordedAnswer(t, dir+"ceph/osd_dump"), &own.Mon.OSDMap),
			ceph.Unmarshal(recordedAnswer(t, dir+"ceph/df_detail"), &own.Mgr.Usage),
			ceph.Unmarshal(recordedAnswer(t, dir+"ceph/osd_df"), &df))
		if err != nil {
			t.Fatal(err)
		}
		own.Mgr.OSDUsage = df.Nodes

		got := cephSamples(t, fromAPI)
		for _, prefix := range strings.Fields(`ceph_osd_up ceph_osd_in ceph_osd_weight ceph_osd_flag_ ceph_osd_stat_ ceph_osd_numpg
			ceph_cluster_total_bytes ceph_pool_bytes_used quorate_ceph_pool_ quorate_ceph_paused` + further) {
			if have, want := withPrefix(got, prefix), withPrefix(cephSamples(t, own), prefix); want == nil || !slices.Equal(have, want) {
				t.Errorf("%s: %s is %q, want %q", state, prefix, have, want)
			}
		}
		for _, prefix := range strings.Fields(`ceph_cluster_osd_blocklist ceph_osd_full_ratio ceph_cluster_total_used_bytes ceph_pool_stored`) {
			if have := withPrefix(got, prefix); have != nil {
				t.Errorf("%s: the API does not give %q", state, have)
			}
		}
	}
}

func withPrefix(samples []string, prefix string) (found []string) {
	for _, s := range samples {
		if strings.HasPrefix(s, prefix) {
			found = append(found, s)
		}
	}
	return found
}

func TestCephFromTheAPIOfBothReleases(t *testing.T) {
	of8 := filepath.Join(testkit.Recordings(t, "proxmox/recorded-8.4/node-lost-090s"), "nodes_pve1_ceph_")
	for files, want := range map[string][]string{
		of8: {`ceph_health_status 1`, `ceph_osd_up{ceph_daemon="osd.1"} 0`, `ceph_mon_quorum_status{ceph_daemon="mon.pve3"} 0`},
		cephAPIData + "osd-down-noout/": {
			`ceph_pg_total{pool_id=""} 33`, `ceph_pg_degraded{pool_id=""} 30`, `ceph_pg_undersized{pool_id=""} 33`, `ceph_num_objects_degraded 80`,
		},
	} {
		s, err := cephAPI(func(_, what string) []byte { return recordedAnswer(t, files+what) }).client().Ceph(t.Context())
		got := cephSamples(t, s)
		for _, sample := range want {
			if err != nil || !slices.Contains(got, sample) {
				t.Errorf("%s lacks %s: %v", files, sample, err)
			}
		}
	}
}

func TestTheIOOfClientsFromTheAPI(t *testing.T) {
	const busy = `"read_bytes_sec":4096,"write_bytes_sec":8192,"read_op_per_sec":1,"write_op_per_sec":2,"num_pgs"`
	for name, tt := range map[string]struct {
		edits []string // of the recorded status: pairs of old and new text
		want  string   // bytes read, bytes written, reads, writes
	}{
		"idle":        {nil, "0 0 0 0"},
		"busy":        {[]string{`"num_pgs"`, busy}, "4096 8192 1 2"},
		"only writes": {[]string{`"num_pgs"`, `"write_bytes_sec":8192,"read_op_per_sec":0,"write_op_per_sec":2,"num_pgs"`}, "0 8192 0 2"},
		"wrong value": {[]string{`"num_pgs"`, strings.Replace(busy, "4096", "-1", 1)}, "8192 1 2"},
		"no manager":  {[]string{`"num_pgs"`, busy, `"available":true`, `"available":false`}, ""},
		"new manager": {[]string{`"bytes_total":12884901888`, `"bytes_total":0`}, ""},
	} {
		s, err := cephAPI(func(_, what string) []byte {
			return []byte(strings.NewReplacer(tt.edits...).Replace(string(recordedAnswer(t, cephAPIData+"healthy/"+what))))
		}).client().Ceph(t.Context())

		var values []string
		for _, sample := range withPrefix(cephSamples(t, s), "quorate_ceph_client_") {
			values = append(values, strings.Fields(sample)[1])
		}
		if got := strings.Join(values, " "); got != tt.want || !s.HasMon {
			t.Errorf("%s: got %q, want %q (%v)", name, got, tt.want, err)
		}
	}
}

func TestCephFromTheAPIIsFoundOnAnyNode(t *testing.T) {
	for _, tt := range []struct {
		first, others string // the recorded states of pve1, and of the other nodes
		exists, up    bool
	}{
		{"no-ceph-binaries", "no-ceph-binaries", false, false},
		{"no-ceph-binaries", "no-ceph", false, false},
		{"no-ceph-binaries", "healthy", true, true},
		{"no-ceph-binaries", "mons-no-quorum", true, false},
		{"mons-no-quorum", "healthy", true, true},
	} {
		c := cephAPI(func(node, what string) []byte {
			if node == "pve1" {
				return recordedAnswer(t, cephAPIData+tt.first+"/"+what)
			}
			return recordedAnswer(t, cephAPIData+tt.others+"/"+what)
		}).client()

		s, err := c.Ceph(t.Context())
		status := c.Stats()[0].Status()
		if status.Configured != tt.exists || status.Up != tt.up || s.HasMgr != tt.up || errors.Is(err, ceph.ErrNotConfigured) == tt.exists {
			t.Errorf("%+v: got %+v, %v", tt, status, err)
		}
	}
}

func TestCephFromTheAPIOutlastsErrorsThatAreNotAboutIt(t *testing.T) {
	const unrelated = `{"message":"hostname lookup 'pve3' failed"}`
	for _, tt := range []struct {
		state, node, what, body string // the node gives this body from the second read on
		exists                  bool
	}{
		{"no-ceph-binaries", "pve3", "status", unrelated, false},
		{"healthy", "pve1", "status", `{"message":"pveceph configuration not initialized"}`, true},
		{"healthy", "pve1", "pool", unrelated, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			c := cephAPI(func(node, what string) []byte {
				if time.Since(began) > 0 && node == tt.node && what == tt.what {
					return []byte(tt.body)
				}
				return recordedAnswer(t, cephAPIData+tt.state+"/"+what)
			}).client()

			for range 2 {
				s, err := c.Ceph(t.Context())
				hasOSDs := s.Mon.OSDMap != nil
				if hasOSDs != tt.exists || c.Stats()[0].Status().Configured != tt.exists {
					t.Errorf("%+v: got OSDs: %t, %+v, %v", tt, hasOSDs, c.Stats()[0].Status(), err)
				}
				<-time.After(time.Hour)
			}
		})
	}
}

func TestCephFromTheAPIHasNoGapsAndNoOldStatesIfItsListsAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		c := cephAPI(func(_, what string) []byte {
			state := "healthy/"
			if time.Since(began) > 5*time.Minute {
				state = "osd-down-noout/"
			}
			if what != "status" {
				<-time.After(4 * time.Second)
			}
			return recordedAnswer(t, cephAPIData+state+what)
		}).client()

		var up []int // -1 without the list of OSDs
		for range 40 {
			s, err := c.Ceph(t.Context())
			switch {
			case s.Mgr.PoolPGs == nil:
				t.Errorf("no PGs after %s: %v", time.Since(began), err)
			case s.Mon.OSDMap == nil:
				up = append(up, -1)
			default:
				up = append(up, len(s.Mon.OSDMap.Up()))
			}
			<-time.After(15 * time.Second)
		}

		if got, want := slices.Compact(up), []int{-1, 3, -1, 2}; !slices.Equal(got, want) {
			t.Errorf("the OSDs that are up: got %v, want %v", got, want)
		}
	})
}

func TestCephFromTheAPIHasNoPGsOfAManagerThatHangs(t *testing.T) {
	s, err := cephAPI(func(_, what string) []byte {
		if what != "status" {
			return []byte(`{"message":"got timeout\n"}`)
		}
		return recordedAnswer(t, cephAPIData+"healthy/status")
	}).client().Ceph(t.Context())

	if err == nil || !s.HasMon || s.HasMgr {
		t.Errorf("got %+v, %v; want only the monitors", s, err)
	}
}

func TestAWrongValueInTheAPIsListsOfCephChangesNoOtherNumber(t *testing.T) {
	read := func(file string, body []byte) []string {
		s, _ := cephAPI(func(_, what string) []byte { // an error leaves series out, which is allowed
			if what == file {
				return body
			}
			return recordedAnswer(t, cephAPIData+"osd-down-noout/"+what)
		}).client().Ceph(t.Context())
		return cephSamples(t, s)
	}

	right := read("", nil)
	for _, file := range []string{"osd", "pool"} {
		for wrong := range testkit.WrongValues(t, recordedAnswer(t, cephAPIData+"osd-down-noout/"+file)) {
			for _, sample := range read(file, wrong.Text) {
				if !slices.Contains(right, sample) && !strings.Contains(sample, "_metadata{") {
					t.Errorf("%s %s gives %s", file, wrong, sample)
				}
			}
		}
	}
}
