// Package mailserver is the SMTP server of the tests and of the demo. It hands each mail to its owner, and sends nothing on.
//
// Like the Postfix of a node, and unlike the libraries for SMTP servers, it accepts the sender "root" without a domain.
package mailserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"strings"
	"sync"
	"testing"
)

// A Server has the settings of a mail server. Its functions are called concurrently. If one returns a *Refusal, that is the reply to
// the client; each other error is a temporary failure.
type Server struct {
	Name string // in the greeting; default localhost

	// Logins are the methods that the server offers. It implements PLAIN and LOGIN. A client may also send without a login.
	Logins         []string
	User, Password string

	// TLS, if set, makes the server offer STARTTLS. With ImplicitTLS, each connection begins with the handshake instead.
	TLS         *tls.Config
	ImplicitTLS bool

	CheckRecipient func(address string) error // with nil, each address is accepted
	Receive        func(Mail) error
}

// A Refusal is a negative reply: temporary with a code 4xx, permanent with 5xx.
type Refusal struct {
	Code int
	Text string
}

func (r *Refusal) Error() string { return fmt.Sprintf("%d %s", r.Code, r.Text) }

// Start serves on a loopback port until the test ends, and returns the address.
func (s Server) Start(t testing.TB) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.StartOn(t, listener)
	return listener.Addr().String()
}

// StartOn serves on a listener. At the end of the test, it closes the listener and all connections.
func (s Server) StartOn(t testing.TB, listener net.Listener) {
	ctx, closeConnections := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		closeConnections()
		running.Wait()
	})

	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer conn.Close()
				stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
				defer stop()
				s.ServeConn(conn)
			})
		}
	})
}

// ServeConn serves one client until it quits or the connection fails. The caller closes the connection.
func (s Server) ServeConn(conn net.Conn) {
	s.Name = cmp.Or(s.Name, "localhost")
	session := session{server: s, client: textproto.NewConn(conn)}
	if s.ImplicitTLS {
		session.startTLS(conn)
	}

	reply := "220 " + s.Name
	for session.client.PrintfLine("%s", reply) == nil {
		if reply == readyForTLS {
			session.startTLS(conn)
		}

		line, err := session.client.ReadLine()
		if err != nil {
			return
		}

		verb, argument, _ := strings.Cut(line, " ")
		if strings.EqualFold(verb, "QUIT") {
			_ = session.client.PrintfLine("221 Bye") // the client may be gone
			return
		}
		reply = session.execute(strings.ToUpper(verb), argument)
	}
}

// A session is the state of one connection.
type session struct {
	server Server
	client *textproto.Conn
	mail   Mail // the mail that the client is sending
	hasTLS bool
	hello  string // the name in the last EHLO
}

// readyForTLS is the reply to STARTTLS. It is the last line without encryption.
const readyForTLS = "220 Ready to start TLS"

// startTLS encrypts the rest of the session. If the handshake fails, the next read or write fails.
func (s *session) startTLS(conn net.Conn) {
	s.client = textproto.NewConn(tls.Server(conn, s.server.TLS))
	s.hasTLS = true
}

func (s *session) offersTLS() bool { return s.server.TLS != nil && !s.hasTLS }

// extensions returns the reply to EHLO.
func (s *session) extensions() string {
	lines := []string{s.server.Name}
	if s.offersTLS() {
		lines = append(lines, "STARTTLS")
	}
	if len(s.server.Logins) > 0 {
		lines = append(lines, "AUTH "+strings.Join(s.server.Logins, " "))
	}

	reply := ""
	last := len(lines) - 1
	for _, line := range lines[:last] {
		reply += "250-" + line + "\r\n"
	}
	return reply + "250 " + lines[last]
}

// execute carries out one command, and returns the reply.
func (s *session) execute(verb, argument string) string {
	switch verb {
	case "EHLO":
		s.hello = argument
		return s.extensions()
	case "STARTTLS":
		if s.offersTLS() {
			return readyForTLS
		}
	case "HELO", "NOOP":
		return replyTo(nil)
	case "RSET":
		s.mail = Mail{}
		return replyTo(nil)
	case "AUTH":
		return s.logIn(argument)
	case "MAIL":
		return replyTo(s.beginMail(argument))
	case "RCPT":
		return replyTo(s.addRecipient(argument))
	case "DATA":
		return replyTo(s.receiveData())
	}
	return "502 unknown command"
}

// replyTo returns the reply for the result of a command.
func replyTo(err error) string {
	if err == nil {
		return "250 OK"
	}
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal.Error()
	}
	return "451 " + strings.Join(strings.Fields(err.Error()), " ") // a reply has one line
}

func (s *session) beginMail(argument string) error {
	from, err := parsePath("FROM:", argument)
	s.mail = Mail{From: from, Client: s.hello, Encrypted: s.hasTLS}
	return err
}

func (s *session) addRecipient(argument string) error {
	to, err := parsePath("TO:", argument)
	if err != nil {
		return err
	}
	if s.server.CheckRecipient != nil {
		if err := s.server.CheckRecipient(to); err != nil {
			return err
		}
	}
	s.mail.To = append(s.mail.To, to)
	return nil
}

func (s *session) receiveData() error {
	if len(s.mail.To) == 0 {
		return &Refusal{Code: 554, Text: "no valid recipients"}
	}
	mail := s.mail
	s.mail = Mail{}

	err := s.client.PrintfLine("354 End data with <CR><LF>.<CR><LF>")
	if err != nil {
		return err
	}
	if mail.Data, err = s.client.ReadDotBytes(); err != nil {
		return err
	}
	return s.server.Receive(mail)
}

// parsePath returns the address in an argument such as "FROM:<root> BODY=8BITMIME".
func parsePath(keyword, argument string) (string, error) {
	before, rest, _ := strings.Cut(argument, "<")
	end := strings.LastIndex(rest, ">")
	if !strings.EqualFold(before, keyword) || end < 0 {
		return "", &Refusal{Code: 501, Text: "want " + keyword + "<address>"}
	}
	return rest[:end], nil
}
