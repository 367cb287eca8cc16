package notify

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/matrix"
)

// matrixConfig parses a matrix:// address. It avoids shoutrrr's Initialize, which would also log in to the server.
func (a Address) matrixConfig() (*matrix.Config, error) {
	u, err := url.Parse(a.URL)
	if err != nil {
		return nil, err
	}
	c := &matrix.Config{}
	if err := c.SetURL(u); err != nil {
		return nil, err
	}
	if c.Host == "" || c.Password == "" {
		return nil, errors.New("the host, the password or the access token is missing")
	}
	return c, nil
}

// sendMatrix sends a message to the room of the address, or to all rooms of the user if the address names none. It reuses the access token
// of an earlier login, because servers limit the rate of logins. In an address without a user, the password is the access token.
func (sender *Sender) sendMatrix(ctx context.Context, c *matrix.Config, n Notification) error {
	server := matrixServer{sender: sender, base: url.URL{Scheme: pick(c.DisableTLS, "http", "https"), Host: c.Host}}
	sender.mu.Lock()
	server.token = sender.tokens[c.Host+c.User]
	sender.mu.Unlock()
	if c.User == "" {
		server.token = c.Password
	}

	if server.token != "" {
		err := server.send(ctx, c.Rooms, n)
		tokenIsRejected := err != nil && strings.Contains(err.Error(), "token")
		if c.User == "" || !tokenIsRejected { // a new login needs a user, and helps only if the token has expired
			return err
		}
	}

	if err := server.login(ctx, c.User, c.Password); err != nil {
		return err
	}
	sender.mu.Lock()
	if sender.tokens == nil {
		sender.tokens = map[string]string{}
	}
	sender.tokens[c.Host+c.User] = server.token
	sender.mu.Unlock()
	return server.send(ctx, c.Rooms, n)
}

type matrixServer struct {
	sender *Sender
	base   url.URL
	token  string
}

// call sends a request to the Matrix client API, and decodes one field of the JSON answer into into. An answer without that field is an
// error.
func (s matrixServer) call(ctx context.Context, method, path string, body any, field string, into any) error {
	u := s.base
	u.Path = "/_matrix/client/v3/" + path
	u.RawPath = ""
	header := http.Header{}
	if s.token != "" {
		header.Set("Authorization", "Bearer "+s.token)
	}

	decodeField := func(_ int, answer []byte) bool {
		var fields map[string]json.RawMessage
		if json.Unmarshal(answer, &fields) != nil || len(fields[field]) == 0 {
			return false
		}
		return json.Unmarshal(bytes.TrimSpace(fields[field]), into) == nil
	}
	q := request{url: u.String(), header: header, body: body, confirmed: decodeField, isOwnError: hasFields("errcode")}
	return s.sender.sendRequest(ctx, method, q)
}

func (s *matrixServer) login(ctx context.Context, user, password string) error {
	s.token = ""
	body := map[string]any{
		"type":       "m.login.password",
		"identifier": map[string]string{"type": "m.id.user", "user": user},
		"password":   password,
	}
	return s.call(ctx, http.MethodPost, "login", body, "access_token", &s.token)
}

type matrixMessage struct {
	Type     string   `json:"msgtype"`
	Body     string   `json:"body"`
	Format   string   `json:"format"`
	HTML     string   `json:"formatted_body"`
	Mentions struct{} `json:"m.mentions"` // always empty; if it were absent, "@room" in the text would notify the whole room
}

func (s matrixServer) send(ctx context.Context, rooms []string, n Notification) error {
	if len(rooms) == 0 {
		if err := s.call(ctx, http.MethodGet, "joined_rooms", nil, "joined_rooms", &rooms); err != nil {
			return err
		}
	}
	if len(rooms) == 0 {
		return &refusedError{"the Matrix user is in no room: invite it to one, and add ?rooms=!ROOM to the address"}
	}

	message := matrixMessage{
		Type:   pick(n.HighPriority, "m.text", "m.notice"),
		Body:   n.Title + "\n" + n.Body,
		Format: "org.matrix.custom.html",
		HTML:   "<b>" + html.EscapeString(n.Title) + "</b><br>" + strings.ReplaceAll(html.EscapeString(n.Body), "\n", "<br>"),
	}

	var failed []error
	for _, room := range rooms {
		var id, event string
		if err := s.call(ctx, http.MethodPost, "join/"+room, map[string]any{}, "room_id", &id); err != nil {
			failed = append(failed, err)
			continue
		}
		// The transaction ID is a hash of the message. The server ignores a repeated ID, so a retry causes no duplicate.
		transaction := fmt.Sprintf("%x", sha256.Sum256([]byte(id+n.Title+n.Body)))
		failed = append(failed, s.call(ctx, http.MethodPut, "rooms/"+id+"/send/m.room.message/"+transaction, message, "event_id", &event))
	}
	return errors.Join(failed...)
}
