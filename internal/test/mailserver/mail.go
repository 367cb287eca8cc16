package mailserver

import (
	"bytes"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"strings"
)

// A Mail is what a client has sent.
type Mail struct {
	From string   // of the envelope, without the angle brackets
	To   []string // of the envelope, without the angle brackets
	Data []byte   // the header and the body; lines end with \n

	Client    string // the name that the client gave in EHLO
	Encrypted bool   // the connection had TLS
}

// Message splits the mail into its header and its body. It decodes neither.
func (m Mail) Message() (*mail.Message, error) { return mail.ReadMessage(bytes.NewReader(m.Data)) }

// Text returns the decoded subject and body of a mail that has one part.
func (m Mail) Text() (subject, body string, err error) {
	message, err := m.Message()
	if err != nil {
		return "", "", err
	}
	subject, err = new(mime.WordDecoder).DecodeHeader(message.Header.Get("Subject"))
	if err != nil {
		return "", "", err
	}

	if strings.EqualFold(message.Header.Get("Content-Transfer-Encoding"), "quoted-printable") {
		message.Body = quotedprintable.NewReader(message.Body)
	}
	text, err := io.ReadAll(message.Body)
	return subject, strings.TrimSpace(strings.ReplaceAll(string(text), "\r\n", "\n")), err
}
