package lab

import (
	"net"
	"time"

	"github.com/quorate/quorate/internal/test/mailserver"
)

// receiveMail is the mail server of a node, for one connection. It stores mail for any address.
func (l *Lab) receiveMail(node int, conn net.Conn) {
	if conn.SetDeadline(time.Now().Add(time.Minute)) != nil {
		return
	}
	store := func(mail mailserver.Mail) error { return l.storeMail(node, mail) }
	mailserver.Server{Name: NodeName(node), Receive: store}.ServeConn(conn)
}

func (l *Lab) storeMail(node int, mail mailserver.Mail) error {
	subject, body, err := mail.Text()
	if err != nil {
		return err
	}
	m := Message{Time: time.Now(), Node: NodeName(node), To: mail.To, Subject: subject, Body: body}
	return writeJSON(l.messagePath(messageID(m)), m)
}
