package pve

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	proxmox "github.com/luthermonson/go-proxmox"
)

// decodeRecorded reads the reply in a file of the recorded Proxmox VE 8.4.
func decodeRecorded[T any](t *testing.T, name string) (T, error) {
	t.Helper()
	var reply struct{ Data T }
	err := json.Unmarshal(read(t, recorded(t, "recorded-8.4/healthy/"+name)[0]), &reply)
	return reply.Data, err
}

// decodeReadBacks returns the replies for a path that were recorded after changes.
func decodeReadBacks[T any](t *testing.T, path string) (all []T) {
	t.Helper()
	for line := range bytes.Lines(read(t, recorded(t, "write-transcripts/valid.jsonl")[0])) {
		var call struct {
			ReadBack map[string]json.RawMessage `json:"read_back"`
		}
		if err := json.Unmarshal(line, &call); err != nil {
			t.Fatal(err)
		}
		if call.ReadBack[path] == nil {
			continue
		}

		var reply struct{ Body struct{ Data T } }
		if err := json.Unmarshal(call.ReadBack[path], &reply); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		all = append(all, reply.Body.Data)
	}
	return all
}

func TestUsedTypesOfGoProxmoxReadTheRecordings(t *testing.T) {
	clock, err := decodeRecorded[proxmox.NodeTime](t, "nodes_pve1_time.json")
	if err != nil || clock.Time != 1797531277 {
		t.Errorf("time: %+v, %v", clock, err)
	}

	hosts, err := decodeRecorded[proxmox.NodeHosts](t, "nodes_pve1_hosts.json")
	if err != nil || hosts.Data == "" || hosts.Digest != "8e8a69b0f2fc29e8649052c68b1d9b6eb673b1da" {
		t.Errorf("hosts: %+v, %v", hosts, err)
	}

	acl, err := decodeRecorded[[]proxmox.ACL](t, "access_acl.json")
	grant := proxmox.ACL{Path: "/", RoleID: "PVEAuditor", Type: "token", UGID: "monitoring@pve!quorate", Propagate: true}
	if err != nil || !slices.Contains(acl, grant) {
		t.Errorf("ACL: %+v, %v", acl, err)
	}

	users := decodeReadBacks[proxmox.User](t, "/access/users/prometheus@pve")
	if len(users) == 0 || users[0].Comment != "quorate exporter" {
		t.Errorf("user: %+v", users)
	}

	tokens := slices.Concat(decodeReadBacks[[]proxmox.Token](t, "/access/users/prometheus@pve/token")...)
	if !slices.Contains(tokens, proxmox.Token{TokenID: "t2", Expire: 1, Privsep: true}) {
		t.Errorf("tokens: %+v", tokens)
	}
}

func TestTokenExpiryRefusesAReplyWithoutData(t *testing.T) {
	a := newAuthority(t)
	c := a.client(t, nil, a.serve(t, reply(`{"data":null}`)))
	if until, err := c.TokenExpiry(patient(t)); err == nil {
		t.Errorf("got %v, and no error", until)
	}
}
