package relay

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// mailServer accepts mails and returns their envelope sender, header From and recipient. It offers the login methods of
// Microsoft 365, for the user me@example.com with the password secret.
func mailServer(t *testing.T) (addr string, mails <-chan [3]string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan [3]string, 1)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			var mail [3]string
			data := false
			fmt.Fprint(c, "220 pve1\r\n")
			for lines := bufio.NewScanner(c); lines.Scan(); {
				line := lines.Text()
				switch {
				case data && line != ".":
					if from, ok := strings.CutPrefix(line, "From: "); ok {
						mail[1] = from
					}
					continue
				case strings.HasPrefix(line, "MAIL FROM:"):
					mail[0], _, _ = strings.Cut(strings.TrimPrefix(line, "MAIL FROM:"), " ")
				case strings.HasPrefix(line, "RCPT TO:"):
					mail[2] = strings.TrimPrefix(line, "RCPT TO:")
				case strings.HasPrefix(line, "EHLO "):
					fmt.Fprint(c, "250-pve1\r\n250 AUTH LOGIN XOAUTH2\r\n")
					continue
				case strings.HasPrefix(line, "AUTH "):
					answer := "504 5.7.4 Unrecognized authentication type\r\n"
					if line == "AUTH LOGIN" {
						fmt.Fprint(c, "334 VXNlcm5hbWU6\r\n") // Username:
						lines.Scan()
						user := lines.Text()
						fmt.Fprint(c, "334 UGFzc3dvcmQ6\r\n") // Password:
						lines.Scan()
						answer = "535 5.7.3 Authentication unsuccessful\r\n"
						if user+" "+lines.Text() == "bWVAZXhhbXBsZS5jb20= c2VjcmV0" {
							answer = "235 ok\r\n"
						}
					}
					fmt.Fprint(c, answer)
					continue
				case line == "DATA":
					data = true
					fmt.Fprint(c, "354 go ahead\r\n")
					continue
				}
				data = false
				if line == "QUIT" {
					fmt.Fprint(c, "221 bye\r\n")
					break
				}
				fmt.Fprint(c, "250 ok\r\n")
			}
			_ = c.Close()
			got <- mail
		}
	}()
	return l.Addr().String(), got
}

func TestMailHasTheSenderOfTheCluster(t *testing.T) {
	server, mails := mailServer(t)
	file := filepath.Join(t.TempDir(), "datacenter.cfg")
	r := New(Config{Now: time.Now, Client: http.DefaultClient})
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
		if err := r.send(t.Context(), Address{URL: to}, note{}); err != nil {
			t.Fatal(err)
		}
		if got := <-mails; got[0] != c.envelope || got[1] != c.header {
			t.Errorf("%q: MAIL FROM:%s, From: %s", c.config, got[0], got[1])
		}
	}
}

func TestMailThroughMicrosoft365(t *testing.T) {
	server, mails := mailServer(t)
	r := New(Config{Now: time.Now, Client: http.DefaultClient})
	to := "smtp://me@example.com:secret@" + server + "/?from=me@example.com&to=me+alerts@example.com"
	if err := r.send(t.Context(), Address{URL: to}, note{}); err != nil {
		t.Fatal(err)
	}
	if got := <-mails; got[2] != "<me+alerts@example.com>" {
		t.Errorf("sent to %s", got[2])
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

func TestMailInAQueueIsNotReportedAsDelivered(t *testing.T) {
	for url, want := range map[string]string{
		"me@example.com": "queued by this node's mail server",
		"smtp://localhost:25/?from=a@example.com&to=b@example.com":         "queued by this node's mail server",
		"smtp://mail.example.com:587/?from=a@example.com&to=b@example.com": "accepted by the mail server",
		"ntfy://ntfy.sh/home": "accepted by ntfy",
	} {
		a := Address{URL: url}
		if got := (Result{Kind: a.Kind(), Queued: a.queues()}).AcceptedBy(); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", url, got)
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
