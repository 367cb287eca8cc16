package acceptance

import (
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// simulatedTools makes a booted machine the node pve1 of a simulated cluster. Its own sshd answers for all three nodes. systemd and
// the files are real; the tools of Proxmox VE and corosync-cmapctl go to the simulator.
// While hold is true, ha-manager hangs.
func simulatedTools(t *testing.T, b booted, fake *pvesim.Cluster, hold *atomic.Bool) {
	t.Helper()
	b.sh(t, `mkdir -p /etc/pve/priv/lock /root/.ssh && chmod 700 /root/.ssh
echo '{"nodename":"pve1","version":3,"cluster":{"name":"home","version":1,"nodes":3,"quorate":1},"nodelist":{
"pve1":{"id":1,"online":1,"ip":"127.0.0.1"},"pve2":{"id":2,"online":1,"ip":"127.0.0.2"},"pve3":{"id":3,"online":1,"ip":"127.0.0.3"}}}' >/etc/pve/.members
rm -f /root/.ssh/* /root/.bashrc && ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519 && cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
ssh-keygen -A >/dev/null && systemctl start ssh && systemd-run --quiet --unit=watchdog-mux sleep infinity
for n in pve1 pve2 pve3 127.0.0.1; do echo "$n $(cut -d' ' -f1,2 /etc/ssh/ssh_host_ed25519_key.pub)"; done | tee /root/.ssh/known_hosts >/etc/pve/priv/known_hosts
cat >/usr/local/bin/pvesh <<'end'
#!/bin/sh
curl -s --noproxy '*' --unix-socket /run/sim -H "Argv: $(printf '%s\0' "${0##*/}" "$@" | base64 -w0)" -H "Via: $SSH_CONNECTION" --data-binary @- http://sim | sh
end
chmod 755 /usr/local/bin/pvesh && for tool in perl pvecm corosync-cmapctl ha-manager; do ln -s pvesh /usr/local/bin/$tool; done`)
	socket, err := net.Listen("unix", "/proc/"+b.leader+"/root/run/sim")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		words, _ := base64.StdEncoding.DecodeString(r.Header.Get("Argv"))
		command := nodes.Command{Argv: strings.Split(strings.TrimSuffix(string(words), "\x00"), "\x00")}
		stdin, _ := io.ReadAll(r.Body)
		if command.Argv[0] == "ha-manager" && hold.Load() {
			<-r.Context().Done()
			return
		}
		address := strings.Fields(r.Header.Get("Via"))[2]
		exit, stdout, stderr := fake.RunCommand(int(address[len(address)-1]-'0'), command.String(), string(stdin))
		fmt.Fprintf(w, "%s; %s >&2; exit %d\n", nodes.Query("printf", "%s", stdout), nodes.Query("printf", "%s", stderr), exit)
	})}
	done := make(chan struct{})
	go func() { defer close(done); _ = server.Serve(socket) }() // until it is closed
	t.Cleanup(func() { _ = server.Close(); <-done })
}

// TestLabSystemdRunsAnOperation closes the terminal of an operation, kills its unit, and interrupts one from another machine.
func TestLabSystemdRunsAnOperation(t *testing.T) {
	testkit.ReleaseOnly(t)
	fake, err := pvesim.New(pvesim.Options{
		ClusterName: "home", Machines: make([]pvesim.Machine, 3), Start: time.Now(), HAPace: 10,
		Guests: []pvesim.Guest{{VMID: 100, Node: 2, Name: "dns"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	if err := fake.AddHAResource(pvesim.HAResource{SID: "vm:100"}); err != nil {
		t.Fatal(err)
	}
	fake.Advance(time.Minute)
	fake.Start(t.Context())
	b := boot(t)
	b.install(t)
	var hold atomic.Bool
	simulatedTools(t, b, fake, &hold)

	// The command is a service, because a background job of a shell ignores SIGINT.
	command := func(properties, args string) {
		b.sh(t, `rm -f /out; systemd-run --quiet --collect --unit=terminal --setenv=HOME=/root -p StandardOutput=append:/out `+properties+
			` -p 'ExecStopPost=/bin/sh -c "printenv EXIT_STATUS | xargs echo exit >>/out"' /usr/local/bin/quorate `+args+` --transport ssh`)
	}
	shows := func(script string, words ...string) {
		t.Helper()
		polling.Eventually(t, func() error {
			out := b.sh(t, "export HOME=/root; "+script+" 2>&1 || true")
			for _, w := range words {
				if !strings.Contains(out, w) && strings.Contains(out, "\nexit ") {
					t.Fatalf("%q is missing in\n%s", w, out)
				} else if !strings.Contains(out, w) {
					return fmt.Errorf("%q is missing in\n%s", w, out)
				}
			}
			t.Logf("%s:\n%s", script, out)
			return nil
		})
	}

	hold.Store(true)
	command("", "maintenance enable pve2")
	shows("cat /out", "put the node into maintenance mode")
	b.sh(t, "systemctl kill --signal=HUP terminal")
	shows("cat /out", "exit HUP")
	shows("quorate status --transport ssh", "> `quorate maintenance enable pve2` runs on pve1", "last step: pve2: put the node")
	hold.Store(false)
	b.sh(t, "systemctl kill --signal=KILL 'quorate-operation-*'; rmdir /etc/pve/priv/lock/quorate") // pmxcfs does that after 2 minutes
	command("", "operation follow")
	shows("cat /out", "pve2 is in maintenance mode; 1 guest moved away", "exit 0")

	const workstation = "-p InaccessiblePaths=/etc/pve"
	hold.Store(true)
	command(workstation, "maintenance disable pve2 --host 127.0.0.1")
	shows("cat /out; systemctl list-units 'quorate-operation-*'", "end the maintenance mode", "running Quorate operation maintenance")
	b.sh(t, "systemctl kill --signal=INT terminal")
	shows("cat /out", "interrupted", "exit 130")
	hold.Store(false)
	command(workstation, "maintenance disable pve2 --host 127.0.0.1 -o json")
	shows("cat /out", "\n  \"changed\": true,\n", `"guest": "vm:100"`, "exit 0")
	shows("echo units: $(systemctl list-units --all --no-legend 'quorate-operation-*'; find /etc/systemd -name 'quorate-operation-*').", "units: .")
	if out := b.sh(t, "HOME=/root quorate status --transport ssh || true"); strings.Contains(out, "> `quorate") {
		t.Errorf("status shows an operation whose result was seen:\n%s", out)
	}
}
