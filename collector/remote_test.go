package collector

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/remote"
)

func TestIfNoURLWorksTheStateHasTheRepair(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "")
	t.Setenv("https_proxy", "")
	api, err := remote.New(pve.Config{
		Endpoints: []string{"pve1:8006", "pve2:8006"},
		Auth:      pve.Auth{TokenID: "monitor@pve!quorate", TokenSecret: pve.NewSecret("secret")},
		Dial:      func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	_, err = api.Resources(t.Context())
	scrape := Scrape{Errors: map[string]error{"pve": errors.Join(fmt.Errorf("read resources: %w", err), fmt.Errorf("read status: %w", err))}}

	state := cluster.State{Unread: map[cluster.Part]error{}}
	scrape.addRemoteErrors(&state, MetricSet{})

	const want = "no node answers: read resources: pve1:8006, pve2:8006: connection refused; " +
		"check that this is the address of a node's web interface, and run `systemctl status pveproxy pvedaemon pve-cluster` there"
	if got := fmt.Sprint(state.Unread[cluster.PartQuorum]); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
