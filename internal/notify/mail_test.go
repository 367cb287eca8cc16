package notify

import (
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/mailserver"
)

// mailServer starts a server that offers the login methods of Microsoft 365, for the user me@example.com with the password secret.
func mailServer(t *testing.T) (addr string, mails <-chan mailserver.Mail) {
	t.Helper()
	got := make(chan mailserver.Mail, 1)
	server := mailserver.Server{
		Logins:   []string{"LOGIN", "XOAUTH2"},
		User:     "me@example.com",
		Password: "secret",
		Receive: func(m mailserver.Mail) error {
			got <- m
			return nil
		},
	}
	return server.Start(t), got
}

func TestMailHasTheSenderOfTheCluster(t *testing.T) {
	server, mails := mailServer(t)
	file := filepath.Join(t.TempDir(), "datacenter.cfg")
	r := &Sender{Client: http.DefaultClient}
	for _, c := range []struct{ config, envelope, header string }{
		{"", "<root>", `"Quorate" <root>`}, // no file
		{"keyboard: de\nemail_from: pve@example.com\n", "<pve@example.com>", `"Quorate" <pve@example.com>`},
		{"email_from: 'pve2@example.com'\n", "<pve2@example.com>", `"Quorate" <pve2@example.com>`},
		{"email_from: Cluster <pve@example.com>\n", "<pve@example.com>", `"Cluster" <pve@example.com>`},
		{`email_from: "Home, 2 <pve@example.com>"` + "\n", "<pve@example.com>", `"Home, 2" <pve@example.com>`},
		{`email_from: "Home, 2" <pve@example.com>` + "\n", "<pve@example.com>", `"Home, 2" <pve@example.com>`},
		{"keyboard: de\n", "<root>", `"Quorate" <root>`},
	} {
		if c.config == "" {
			_ = os.Remove(file)
		} else if err := os.WriteFile(file, []byte(c.config), 0o600); err != nil {
			t.Fatal(err)
		}
		sender, _ := ReadDatacenter(file)
		to := strings.Replace(mailURL("me+pve@example.com", sender), "127.0.0.1:25", server, 1)
		if err := r.Send(t.Context(), Address{URL: to}, Notification{}); err != nil {
			t.Fatal(err)
		}
		got := <-mails
		message, err := got.Message()
		if err != nil {
			t.Fatal(err)
		}
		if header := message.Header.Get("From"); "<"+got.From+">" != c.envelope || header != c.header {
			t.Errorf("%q: MAIL FROM:<%s>, From: %s", c.config, got.From, header)
		}
	}
}

func TestMailThroughMicrosoft365(t *testing.T) {
	server, mails := mailServer(t)
	r := &Sender{Client: http.DefaultClient}
	to := "smtp://me@example.com:secret@" + server + "/?from=me@example.com&to=me+alerts@example.com"
	if err := r.Send(t.Context(), Address{URL: to}, Notification{}); err != nil {
		t.Fatal(err)
	}
	if got := <-mails; !slices.Equal(got.To, []string{"me+alerts@example.com"}) {
		t.Errorf("sent to %s", got.To)
	}
}

func TestMailAddresses(t *testing.T) {
	for text, ok := range map[string]bool{
		"me@example.com": true, "'me@example.com'": true, "me+pve@example.com": true, "o'brien@example.com": true, "root@localhost": true,
		"me@example.com,you@example.com": true, "me@example.com,you": false, "<me@example.com>": false, "'me@example.com": false, "page=me@example.com": false, "@example.com": false,
	} {
		if _, err := ParseNotify(text); (err == nil) != ok {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestTheProxyOfTheClusterIsForTheInternet(t *testing.T) {
	file := filepath.Join(t.TempDir(), "datacenter.cfg")
	if err := os.WriteFile(file, []byte("keyboard: de\nhttp_proxy: http://proxy.example:3128\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, proxy := ReadDatacenter(file)
	client, ok := NewClient(proxy).Transport.(*http.Transport)
	if !ok {
		t.Fatal("no transport")
	}
	for to, want := range map[string]string{
		"https://203.0.113.7/x": "http://proxy.example:3128", "https://name.invalid/": "http://proxy.example:3128", "http://192.168.1.5:8080/": "", "http://127.0.0.1/": "", "https://[fd00::5]/": "", "https://100.100.1.5/": "",
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, to, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if u, err := client.Proxy(req); err != nil {
			t.Error(err)
		} else if u != nil {
			got = u.String()
		}
		if got != want {
			t.Errorf("%s: proxy %q, want %q", to, got, want)
		}
	}
}

func TestAHostOfTheLANCanAlsoHaveAPublicAddress(t *testing.T) {
	public, private := netip.MustParseAddr("2001:db8::5"), netip.MustParseAddr("::ffff:192.168.1.5")
	if !isPrivateHost([]netip.Addr{public, private}) {
		t.Error("a host with a private address is reached through the proxy")
	}
	if isPrivateHost([]netip.Addr{public}) || isPrivateHost(nil) {
		t.Error("a host without a private address bypasses the proxy")
	}
}
