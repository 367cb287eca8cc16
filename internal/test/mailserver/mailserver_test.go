package mailserver

import (
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"net/textproto"
	"testing"
)

func TestAMailArrivesWithItsEnvelopeAndText(t *testing.T) {
	mails := make(chan Mail, 1)
	address := Server{Receive: func(m Mail) error { mails <- m; return nil }}.Start(t)
	const data = "Subject: =?UTF-8?q?K=C3=BCche?=\nContent-Transfer-Encoding: quoted-printable\n\n.one=\n line\n"
	if err := smtp.SendMail(address, nil, "root", []string{"a@example.com", "b@example.com"}, []byte(data)); err != nil {
		t.Fatal(err)
	}

	m := <-mails
	subject, body, err := m.Text()
	const want = `root [a@example.com b@example.com] "Küche" ".one line" <nil>`
	if got := fmt.Sprintf("%s %s %q %q %v", m.From, m.To, subject, body, err); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRefusals(t *testing.T) {
	address := Server{
		Logins:   []string{"PLAIN"},
		User:     "me",
		Password: "secret",
		CheckRecipient: func(to string) error {
			if to == "missing" {
				return &Refusal{Code: 550, Text: "no such user"}
			}
			return nil
		},
		Receive: func(m Mail) error {
			if m.To[0] == "full" {
				return errors.New("the disk\nis full")
			}
			return nil
		},
	}.Start(t)

	login := smtp.PlainAuth("", "me", "secret", "127.0.0.1")
	for _, c := range []struct {
		name  string
		login smtp.Auth
		to    string
		code  int // 0 if the mail is accepted
	}{
		{"right password", login, "you", 0},
		{"wrong password", smtp.PlainAuth("", "me", "wrong", "127.0.0.1"), "you", 535},
		{"method that is not offered", smtp.CRAMMD5Auth("me", "secret"), "you", 504},
		{"unknown recipient", login, "missing", 550},
		{"other error", login, "full", 451},
	} {
		err := smtp.SendMail(address, c.login, "root", []string{c.to}, []byte("Subject: test\n\n"))
		reply, isRefused := errors.AsType[*textproto.Error](err)
		switch {
		case isRefused && reply.Code == c.code:
		case err == nil && c.code == 0:
		default:
			t.Errorf("%s: %v, want the code %d", c.name, err, c.code)
		}
	}
}

func TestTheEndOfATestClosesIdleConnections(t *testing.T) {
	var client *smtp.Client
	t.Run("server", func(t *testing.T) {
		conn, err := net.Dial("tcp", Server{}.Start(t))
		if err != nil {
			t.Fatal(err)
		}
		if client, err = smtp.NewClient(conn, "localhost"); err != nil {
			t.Fatal(err)
		}
	})
	if client == nil {
		return
	}
	defer client.Close()
	if client.Noop() == nil {
		t.Error("the server still answers")
	}
}
