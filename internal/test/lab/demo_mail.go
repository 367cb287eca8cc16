package lab

import (
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/textproto"
	"strings"
	"time"
)

// receiveMail is the mail server of a node, for one connection. It stores mail for any address, and sends nothing on. Like the
// Postfix of a node, and unlike the libraries for SMTP servers, it accepts the sender "root" without a domain.
func (l *Lab) receiveMail(node int, conn net.Conn) {
	if conn.SetDeadline(time.Now().Add(time.Minute)) != nil {
		return
	}
	client := textproto.NewConn(conn)
	var to []string
	for reply := "220 " + NodeName(node); client.PrintfLine("%s", reply) == nil; {
		line, err := client.ReadLine()
		if err != nil {
			return
		}
		reply = "250 OK"
		switch verb, _, _ := strings.Cut(strings.ToUpper(line), " "); verb {
		case "EHLO", "HELO", "NOOP":
		case "MAIL", "RSET":
			to = nil
		case "RCPT":
			_, address, _ := strings.Cut(line, "<")
			address, _, _ = strings.Cut(address, ">")
			to = append(to, address)
		case "DATA":
			if err := l.storeMail(node, to, client); err != nil {
				reply = "451 " + lastLine(err.Error())
			}
		case "QUIT":
			_ = client.PrintfLine("221 Bye") // the client may be gone
			return
		default:
			reply = "502 unknown command"
		}
	}
}

// storeMail reads the data of a mail from a client.
func (l *Lab) storeMail(node int, to []string, client *textproto.Conn) error {
	if err := client.PrintfLine("354 End data with <CR><LF>.<CR><LF>"); err != nil {
		return err
	}
	text, err := client.ReadDotBytes()
	if err != nil {
		return err
	}
	m, err := parseMail(strings.NewReader(string(text)))
	if err != nil {
		return err
	}
	m.Time = time.Now()
	m.Node = NodeName(node)
	m.To = to
	return writeJSON(l.messagePath(messageID(m)), m)
}

// parseMail returns the subject and the body of a mail with plain text.
func parseMail(r io.Reader) (m Message, err error) {
	letter, err := mail.ReadMessage(r)
	if err != nil {
		return m, err
	}
	if m.Subject, err = new(mime.WordDecoder).DecodeHeader(letter.Header.Get("Subject")); err != nil {
		return m, err
	}
	if strings.EqualFold(letter.Header.Get("Content-Transfer-Encoding"), "quoted-printable") {
		letter.Body = quotedprintable.NewReader(letter.Body)
	}
	body, err := io.ReadAll(letter.Body)
	m.Body = strings.TrimSpace(strings.ReplaceAll(string(body), "\r\n", "\n"))
	return m, err
}
