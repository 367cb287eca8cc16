package drill

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/testkit"
)

// disconnectScript runs in a network namespace, which is the node. Its bridge has a port to another machine and one to a guest.
// Its arguments are the rules, the same with a short timeout, and the command of the timer.
const disconnectScript = `
set -e
ip link set lo up
ip link add vmbr0 type bridge
ip address add 192.0.2.1/24 dev vmbr0
ip link set vmbr0 up
trap 'kill $(jobs -p)' EXIT
for i in 2 3; do
	unshare --net sleep 600 >/dev/null 2>&1 &
	pid[i]=$!
	while [ "$(readlink /proc/$!/ns/net)" = "$(readlink /proc/$$/ns/net)" ]; do sleep 0.1; done
	ip link add port$i master vmbr0 up type veth peer name eth0 netns $!
	nsenter --target $! --net sh -c "ip address add 192.0.2.$i/24 dev eth0; ip link set eth0 up"
done
pid[1]=$$
reaches() { nsenter --target ${pid[$1]} --net timeout 1 bash -c "</dev/tcp/$2/9" 2>&1 | grep -q refused; }
await() { for _ in $(seq 120); do reaches $1 $2 && return; sleep 0.2; done; echo "$1 does not reach $2"; exit 1; }
connected() { await 1 192.0.2.2; await 2 192.0.2.1; await 3 192.0.2.2; }

connected
nft -f - <<<"$1"
for way in "1 192.0.2.2" "2 192.0.2.1" "3 192.0.2.2"; do
	if reaches $way; then echo "not blocked: $way"; exit 1; fi
done
await 1 127.0.0.1
sh -c "$3"
test -z "$(nft list ruleset)"
nft -f - <<<"$2"
connected
`

func TestRulesOfADisconnectionBlockNodeAndGuestsAndExpire(t *testing.T) {
	check := exec.Command("unshare", append([]string{"--net"}, nodes.CheckDisconnect().Argv...)...)
	check.Stdin = strings.NewReader("table bridge any {}")
	testkit.Slow(t)
	if out, err := check.CombinedOutput(); err != nil {
		testkit.Need(t, fmt.Errorf("needs root and nft: %w %s", err, out))
	}
	rules := string(nodes.Disconnect().Stdin)
	short := strings.ReplaceAll(rules, "timeout 300s", "timeout 1s")
	timer := nodes.ArmReconnect().Argv
	script := exec.CommandContext(t.Context(), "unshare", "--net", "env", "LC_ALL=C", "bash", "-c", disconnectScript, "test", rules, short, timer[len(timer)-1])
	if out, err := script.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
