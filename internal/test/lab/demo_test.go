package lab

import (
	"net"
	"net/smtp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/packaging"
)

func TestDemoKeepsMailFromRootAsText(t *testing.T) {
	l := newLab(Options{Dir: t.TempDir(), Nodes: 3})
	client, server := net.Pipe()
	done := make(chan struct{})
	go func() { defer close(done); l.receiveMail(2, server) }()
	c, err := smtp.NewClient(client, "pve2")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(err)
	must(c.Mail("root"))
	must(c.Rcpt("me@example.com"))
	w, err := c.Data()
	must(err)
	_, err = w.Write([]byte("Subject: =?UTF-8?q?Solved:_K=C3=BCche?=\nContent-Transfer-Encoding: quoted-printable\n\n.one=\n line <b>\n"))
	must(err)
	must(w.Close())
	must(c.Quit())
	<-done

	all, err := l.Messages()
	if err != nil || len(all) != 1 {
		t.Fatalf("%d messages, %v", len(all), err)
	}
	if _, got, _ := strings.Cut(all[0].String(), "  "); got != "e-mail from pve2 to me@example.com\nSolved: Küche\n\n.one line <b>\n" || all[0].Kind() != "solved" {
		t.Errorf("the message is %q, of the kind %s", got, all[0].Kind())
	}
}

func TestDemoRefusesOnlyFlagsThatNeedSomethingOutside(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"mail": "# see https://example.com\npage me@example.com # not ntfy://\n", "service": "me@example.com\ngotify://example.com/SECRET\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for line, refused := range map[string]bool{
		"quorate pager install --notify me@example.com":             false,
		"quorate pager install --notify DIR/mail":                   false,
		"quorate pager install --notify":                            false,
		"quorate pager install --remote-write none":                 false,
		"quorate setup --undo":                                      false,
		"echo pager --heartbeat":                                    false,
		"bin/quorate pager install --notify=ntfy://example/SECRET":  true,
		"quorate pager install --notify a@b.c --notify DIR/service": true,
		"quorate pager install --heartbeat https://example/SECRET":  true,
		"quorate pager install --remote-write=http://example":       true,
		"quorate setup --package quorate.deb":                       true,
	} {
		err := checkDemoFlags(strings.Fields(strings.ReplaceAll(line, "DIR", dir)))
		if (err != nil) != refused || err != nil && strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestUnitsGiveTheirProgramTheArgumentsThatQuorateMeans(t *testing.T) {
	flags := []string{"--web.config.file=/etc/quorate/secure/web.yml", `--ceph.keyring=/a b/"100%"\c`}
	files := map[string]pvesim.File{
		unitDir + "quorate.service":                {Content: packaging.Unit(installedProgram)},
		unitDir + "quorate.service.d/cluster.conf": {Content: packaging.ClusterArguments(flags...)},
		unitDir + "quorate-operation-1.service":    {Content: "ExecStart=/bin/true\n"},
	}
	units := wantedUnits(pvesim.Installation{Files: files, Units: []string{"quorate", "quorate-operation-1", "quorate-relay"}})
	if len(units) != 1 {
		t.Fatalf("the units are %v, want only the exporter", units)
	}
	got := units[0].command("ExecStart", units[0].environment())
	if want := append([]string{installedProgram, "serve"}, flags...); !slices.Equal(got, want) {
		t.Errorf("the command is %q, want %q", got, want)
	}
}
