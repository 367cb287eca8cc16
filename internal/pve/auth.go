package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

const TicketPath = "/access/ticket"

// ticketAge is the age at which a ticket is renewed. It is valid for two hours.
const ticketRenewalAge = time.Hour

type credential struct {
	token        string // ID=SECRET
	ticket, csrf string
}

func (c credential) apply(r *http.Request) {
	switch {
	case c.token != "":
		r.Header.Set("Authorization", "PVEAPIToken="+c.token)
	case c.ticket != "":
		// Not by AddCookie, which quotes and drops characters that a ticket may have.
		r.Header.Set("Cookie", "PVEAuthCookie="+c.ticket)
		if !IsRead(r.Method) {
			r.Header.Set("CSRFPreventionToken", c.csrf)
		}
	}
}

// auth returns credentials. Requests that need a ticket at the same time share one login; go-proxmox's own login fails
// 15 of 16 of them.
type auth struct {
	Auth
	now     func() time.Time
	base    context.Context                                        // ends with the Client
	timeout time.Duration                                          // of a login
	post    func(ctx context.Context, form string) ([]byte, error) // to TicketPath

	logins singleflight.Group

	mu    sync.Mutex
	have  credential
	since time.Time
}

// credential returns the token or a valid ticket.
func (a *auth) credential(ctx context.Context) (credential, error) {
	if a.ReadToken != nil {
		token, err := a.ReadToken(ctx)
		if err != nil {
			err = fmt.Errorf("read the API token: %w", err)
		}
		return credential{token: token}, err
	}
	if a.TokenID != "" {
		return credential{token: a.TokenID + "=" + a.TokenSecret.Reveal()}, nil
	}

	a.mu.Lock()
	have := a.have
	valid := have.ticket != "" && a.now().Sub(a.since) < ticketRenewalAge
	a.mu.Unlock()
	if valid {
		return have, nil
	}

	login := a.logins.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(a.base, a.timeout) // other requests wait for the login too
		defer cancel()
		return a.logIn(ctx)
	})
	select {
	case r := <-login:
		return r.Val.(credential), r.Err
	case <-ctx.Done():
		return credential{}, ctx.Err()
	}
}

// forget drops the ticket of c. A ticket becomes invalid when the node joins a cluster, which has another key.
func (a *auth) forget(c credential) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.have == c {
		a.have = credential{}
	}
}

// errSecondFactor means that the password is correct, but not enough.
var errSecondFactor = errors.New("second factor")

// logIn uses the password, or a ticket from Auth.Ticket, which the API accepts as a password without a second factor.
func (a *auth) logIn(ctx context.Context) (credential, error) {
	if a.Password.Reveal() != "" {
		c, err := a.logInWith(ctx, a.Password)
		if a.Ticket == nil || !errors.Is(err, errSecondFactor) {
			return c, err
		}
	}
	ticket, err := a.Ticket(ctx)
	if err != nil {
		return credential{}, err
	}
	return a.logInWith(ctx, ticket)
}

func (a *auth) logInWith(ctx context.Context, password Secret) (credential, error) {
	body, err := a.post(ctx, url.Values{"username": {a.User}, "password": {password.Reveal()}}.Encode())
	if err != nil {
		return credential{}, err
	}

	var reply struct {
		Data struct {
			Ticket  string `json:"ticket"`
			CSRF    string `json:"CSRFPreventionToken"`
			NeedTFA Bool   `json:"NeedTFA"`
		} `json:"data"`
	}
	e := &Error{Kind: Type, Method: http.MethodPost, Path: TicketPath}
	switch err := json.Unmarshal(body, &reply); {
	case err != nil:
		e.Text = "the reply to the login is not valid"
	case reply.Data.NeedTFA.V:
		e.Kind = Unauthorized
		e.err = errSecondFactor
		e.Text = "user " + a.User + " needs a second factor to log in"
		e.hint = cmp.Or(a.SecondFactor, "use an API token")
	case reply.Data.Ticket == "":
		e.Text = "the reply to the login contains no ticket"
	default:
		a.mu.Lock()
		defer a.mu.Unlock()
		a.have = credential{ticket: reply.Data.Ticket, csrf: reply.Data.CSRF}
		a.since = a.now()
		return a.have, nil
	}
	return credential{}, e
}

// redact replaces secrets in a text of the server.
func (a *auth) redact(s string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, secret := range []string{a.TokenSecret.Reveal(), a.Password.Reveal(), a.have.ticket, a.have.csrf} {
		if secret != "" {
			s = strings.ReplaceAll(s, secret, secretMask)
		}
	}
	return s
}
