package mailserver

import (
	"encoding/base64"
	"slices"
	"strings"
)

// logIn carries out the command AUTH, and returns the reply.
func (s *session) logIn(argument string) string {
	method, response, _ := strings.Cut(argument, " ")
	isOffered := slices.Contains(s.server.Logins, method)

	var user, password string
	switch {
	case isOffered && method == "PLAIN":
		_, credentials, _ := strings.Cut(decode(response), "\x00") // the first field is the identity to act as
		user, password, _ = strings.Cut(credentials, "\x00")
	case isOffered && argument == "LOGIN":
		user = s.prompt("Username:")
		password = s.prompt("Password:")
	default:
		return "504 5.7.4 Unrecognized authentication type"
	}

	if user != s.server.User || password != s.server.Password {
		return "535 5.7.3 Authentication unsuccessful"
	}
	return "235 OK"
}

// prompt returns the client's answer to a question, or "" if the connection fails.
func (s *session) prompt(question string) string {
	if s.client.PrintfLine("334 %s", base64.StdEncoding.EncodeToString([]byte(question))) != nil {
		return ""
	}
	line, err := s.client.ReadLine()
	if err != nil {
		return ""
	}
	return decode(line)
}

// decode returns "" for a text that is not base64.
func decode(text string) string {
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return ""
	}
	return string(data)
}
