package notify

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/mailserver"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMailUsesTLSAsItsAddressSays(t *testing.T) {
	certificate := testkit.NewCA(t).Certificate(t, time.Now().Add(time.Hour))
	config := &tls.Config{Certificates: []tls.Certificate{certificate}}
	plain := mailserver.Server{}
	startTLS := mailserver.Server{TLS: config}
	implicit := mailserver.Server{TLS: config, ImplicitTLS: true}

	for _, tt := range []struct {
		name, options string
		server        mailserver.Server
		encrypted     bool
		wantError     string
	}{
		{name: "STARTTLS is the default", server: startTLS, options: "skiptlsverify=yes", encrypted: true},
		{name: "STARTTLS is turned off", server: startTLS, options: "starttls=no"},
		{name: "STARTTLS is not offered", server: plain},
		{name: "STARTTLS is required", server: plain, options: "requirestarttls=yes", wantError: "does not offer STARTTLS"},
		{name: "STARTTLS with an unknown CA", server: startTLS, wantError: "update-ca-certificates"},
		{name: "implicit TLS", server: implicit, options: "encryption=ImplicitTLS&requirestarttls=yes&skiptlsverify=yes", encrypted: true},
		{name: "implicit TLS with an unknown CA", server: implicit, options: "encryption=ImplicitTLS", wantError: "update-ca-certificates"},
		{name: "implicit TLS to a server without it", server: plain, options: "encryption=ImplicitTLS", wantError: "TLS handshake"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			mails := make(chan mailserver.Mail, 1)
			server := tt.server
			server.Logins = []string{"PLAIN"}
			server.User = "me"
			server.Password = "secret"
			server.Receive = func(m mailserver.Mail) error {
				mails <- m
				return nil
			}
			to := "smtp://me:secret@" + server.Start(t) + "/?from=me@example.com&to=you@example.com&" + tt.options

			err := (&Sender{Client: http.DefaultClient}).Send(t.Context(), Address{URL: to}, Notification{})
			if tt.wantError != "" {
				if err == nil || !strings.Contains(err.Error(), tt.wantError) || len(mails) > 0 {
					t.Errorf("got %v and %d mails, want %q and no mail", err, len(mails), tt.wantError)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := (<-mails).Encrypted; got != tt.encrypted {
				t.Errorf("the mail was encrypted: %t, want %t", got, tt.encrypted)
			}
		})
	}
}
