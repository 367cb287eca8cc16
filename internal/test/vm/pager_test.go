package vm_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/vm"
)

// alertmanager is the URL of the pager's Alertmanager, for a shell.
const alertmanager = "http://quorate-pager:$(cat /etc/quorate-pager/password)@127.0.0.1:9923"

// pagerWrites keeps the relay, Alertmanager and the file system writing: each round adds a critical alert, a silence and dirty pages.
const pagerWrites = `post() { curl --silent --fail --json "$2" "` + alertmanager + `/api/v2/$1"; }
for ((n = 1; ; n++)); do
	post alerts '[{"labels": {"alertname": "Filler", "severity": "critical", "round": "round-'$n'"}}]'
	post silences '{"matchers": [{"name": "alertname", "value": "Other", "isRegex": false}],
		"startsAt": "2020-01-01T00:00:00Z", "endsAt": "2100-01-01T00:00:00Z", "createdBy": "test", "comment": "filler"}'
	head --bytes 1M /dev/zero >>/var/lib/filler
done`

// pagerHasQuorum prints "yes" if the rules of this boot have seen quorum, and Alertmanager has no alert about its loss.
const pagerHasQuorum = `curl --silent --fail 127.0.0.1:9922/api/v1/query --data-urlencode \
	"query=quorate:cluster_quorate == 1 and timestamp(quorate:cluster_quorate) > $(awk '/^btime/ { print $2 }' /proc/stat)" | grep --quiet '"value"' &&
alerts=$(curl --silent --fail ` + alertmanager + `/api/v2/alerts) && [[ $alerts != *ClusterQuorumLost* ]] && echo yes`

// pagerWebhook is a CGI script that stores the messages.
const pagerWebhook = `#!/bin/sh
head -c "$CONTENT_LENGTH" >>/run/messages
printf 'Content-Type: text/plain\r\n\r\n'
`

// The receiver is down until the power is back and the alert has ended, so the message can only come from the outbox.
func TestVMPagerSurvivesAPowerCut(t *testing.T) {
	const (
		outbox  = "cat /var/lib/quorate-relay/outbox.json"
		units   = "systemctl is-active quorate-{relay,alertmanager,prometheus,targets} | xargs"
		active  = "active active active active"
		comment = "disks are ordered"
	)
	m := host.Start(t)
	m.WriteFile(t, "/root/notify", []byte("generic+http://127.0.0.1:8080/cgi-bin/hook?template=json\n"))
	m.Run(t, "quorate pager install --yes --notify /root/notify")
	waitForOutput(t, m, units, active)

	waitForOutput(t, m, "curl --silent "+alertmanager+"/-/ready", "OK")
	m.Run(t, "quorate silence add --alert CephOSDNearFull --for 3d --comment '"+comment+"'")
	waitForOutput(t, m, "cat /var/lib/quorate-alertmanager/silences", comment)

	m.Run(t, "systemctl stop corosync")
	waitForOutput(t, m, outbox, "ClusterQuorumLost")
	m.Run(t, "("+pagerWrites+") </dev/null &>/dev/null &")
	waitForOutput(t, m, outbox, "round-2")
	m.CutPower(t)

	wantBootReason(t, m, "unknown")
	waitForOutput(t, m, units, active)
	waitForOutput(t, m, "quorate silence list", comment)

	// Prometheus can fire the alert again from the samples before the cut, until it has new ones.
	waitForOutput(t, m, pagerHasQuorum, "yes")
	m.WriteFile(t, "/srv/cgi-bin/hook", []byte(pagerWebhook))
	m.Run(t, "chmod +x /srv/cgi-bin/hook; busybox httpd -p 127.0.0.1:8080 -h /srv")
	waitForOutput(t, m, "cat /run/messages", "Quorum was lost on pve1")

	// The relay has written its outbox again by now. It can know this alert only from before the cut.
	waitForOutput(t, m, outbox, `"round-1"`)

	// A full disk leaves the file of silences with a part of an entry at its end.
	m.Run(t, `systemctl stop quorate-alertmanager
printf '\177part' >>/var/lib/quorate-alertmanager/silences
systemctl start quorate-alertmanager`)
	waitForOutput(t, m, "journalctl --boot --unit quorate-alertmanager", "The file of silences was cut off")
	waitForOutput(t, m, "curl --silent "+alertmanager+"/api/v2/silences", comment)
}

// waitForOutput repeats a script until its output has a text.
func waitForOutput(t *testing.T, m *vm.Machine, script, text string) {
	t.Helper()
	vm.Eventually(t, func() error {
		result, err := m.Try(t.Context(), script, "")
		if err == nil && !strings.Contains(result.Stdout, text) {
			return fmt.Errorf("`%s` does not print %q:\n%s%s", script, text, result.Stdout, result.Stderr)
		}
		return err
	})
}
