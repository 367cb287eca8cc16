package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

// TicketPath is the path of the API at which a user logs in.
const TicketPath = "/access/ticket"

// ticketRenewalAge is the age at which the client replaces its ticket. Proxmox VE accepts a ticket for two hours.
const ticketRenewalAge = time.Hour

// A credential authenticates a request: either an API token, or the ticket and the CSRF token of a login.
type credential struct {
	token        string // ID=SECRET
	ticket, csrf string
}

func (c credential) apply(r *http.Request) {
	switch {
	case c.token != "":
		r.Header.Set("Authorization", "PVEAPIToken="+c.token)
	case c.ticket != "":
		// The header is set directly, because AddCookie quotes the value and drops characters that a ticket may have.
		r.Header.Set("Cookie", "PVEAuthCookie="+c.ticket)
		if !IsRead(r.Method) {
			r.Header.Set("CSRFPreventionToken", c.csrf)
		}
	}
}

// auth provides the credential of each request. Requests that need a ticket at the same time share one login. The login that go-proxmox
// provides is not used, because it makes concurrent requests fail (15 of 16).
type auth struct {
	Auth
	now     func() time.Time
	base    context.Context                                        // ends when the Client is closed
	timeout time.Duration                                          // of a login
	post    func(ctx context.Context, form string) ([]byte, error) // sends a login form to TicketPath

	logins singleflight.Group

	mu    sync.Mutex
	have  credential // of the last login
	since time.Time  // the time of the last login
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
		// Other requests share this login, so it must not end when the context of this request does.
		ctx, cancel := context.WithTimeout(a.base, a.timeout)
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

// forget drops the stored ticket if it is still c, so that the next request logs in again. A ticket becomes invalid, for example, when its
// node joins a cluster, because the cluster signs tickets with another key.
func (a *auth) forget(c credential) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.have == c {
		a.have = credential{}
	}
}

// errSecondFactor means that the password is correct, but the user also needs a second factor.
var errSecondFactor = errors.New("second factor")

// logIn logs in with the password. Without a password, or if the user needs a second factor, it uses a ticket from Auth.Ticket: the API
// accepts a ticket in place of the password, and then asks for no second factor.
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

// logInWith sends one login, and stores the ticket of the reply for later requests.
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
