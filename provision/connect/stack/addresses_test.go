package stack_test

import (
	"bytes"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/connect/stack"
)

const mailRelay = "smtp://mail.example.com:25/?from=a@example.com&to=b@example.com&encryption=None"

func TestMailHasTheFullNameOfTheMachine(t *testing.T) {
	d := newDebian(t)
	d.listen("127.0.0.1:25")
	run := d.cluster("pve", 9921, "me@example.com")

	d.connect(run)
	wantText(t, d.read(alertmanagerYML), "from: 'root@monitor'", "hello: '[192.0.2.7]'")

	d.write("/etc/hosts", "127.0.0.1 localhost\n127.0.1.1 monitor.example.com monitor\n")
	d.connect(run)
	wantText(t, d.read(alertmanagerYML), "from: 'root@monitor.example.com'", "hello: 'monitor.example.com'")
}

func TestAMailRelayWithoutEncryptionNeedsNoTLS(t *testing.T) {
	d := newDebian(t)
	run := d.cluster("pve", 9921, d.notifyFile(mailRelay))
	d.connect(run)
	wantText(t, d.read(alertmanagerYML), "require_tls: false")
	wantNoText(t, d.connect(run), "is removed")
}

func TestAStoredAddressThatWouldNowBeRefusedOrChangedKeepsItsMessages(t *testing.T) {
	d := storedDebian(t, storedConnected)
	const setup, topic = "/var/lib/quorate-connect/stack/setup.json", "ntfy://ntfy.sh/k7Qw2xVb9LmZ"
	d.edit(setup, topic, `ntfy://ntfy.sh/pve/SECRET", "`+mailRelay)
	ours := func() string { return string(yamledit.Blocks([]byte(d.read(alertmanagerYML)))) }

	plan := d.connect(d.cluster("home", 9921))
	wantText(t, plan, "replace your address of ntfy with --notify")
	wantNoText(t, plan, "SECRET")
	wantText(t, ours(), "https://ntfy.sh/pve/SECRET?", "require_tls: true")

	plan = d.connect(d.cluster("home", 9921, topic, d.notifyFile(mailRelay)))
	wantNoText(t, plan, "replace your address")
	wantText(t, ours(), "https://ntfy.sh/k7Qw2xVb9LmZ?", "require_tls: true")
}

// Alertmanager 0.28 or newer counts the refusal as a failure. An older one counts the mail as sent.
func TestAMailThatASpamFilterRefusesIsNoSuccess(t *testing.T) {
	testkit.Slow(t)
	d := newDebian(t).withTools()
	d.hasDaemons = true
	filter := mailserver.Server{Receive: func(mailserver.Mail) error { return &mailserver.Refusal{Code: 550, Text: "5.7.1 spam"} }}.Start(t)

	var quorum atomic.Int32
	quorum.Store(1)
	port, ca := startExporter(t, "password-of-pve", &quorum)
	run := d.cluster("pve", port, d.notifyFile("smtp://"+filter+"/?from=a@example.com&to=b@example.com"))
	run.CA = []byte(ca)
	d.connect(run)

	var out bytes.Buffer
	if err := must(stack.Open(t.Context(), d.Machine, run)).Finish(t.Context(), &out, true); err != nil {
		wantText(t, out.String(), "an attempt to send by email has failed")
	} else {
		wantText(t, out.String(), "Alertmanager before 0.28 cannot tell whether a server refuses")
	}
	t.Log(&out)
}
