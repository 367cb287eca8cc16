package sites

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net/http"

	"github.com/quorate/quorate/internal/secure"
)

// A SharedLogin lets secure.User log in with the password of the machine too. exporter-toolkit has only one password for each user, so it
// gets such a request with the login of programs.
type SharedLogin struct {
	Password string // of the machine; "" for none
	Login    string // of secure.PagerUser at this exporter
}

// Wrap returns a handler that accepts the shared password. check is the handler that checks logins.
func (l SharedLogin) Wrap(check http.Handler) http.Handler {
	if l.Password == "" {
		return check
	}

	want := sha256.Sum256([]byte(l.Password))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		got := sha256.Sum256([]byte(password))
		if user == secure.User && subtle.ConstantTimeCompare(got[:], want[:]) == 1 {
			r = r.Clone(context.WithValue(r.Context(), sharedLoginKey{}, true))
			r.SetBasicAuth(secure.PagerUser, l.Login)
		}
		check.ServeHTTP(w, r)
	})
}

type sharedLoginKey struct{}

// UserOf returns the name with which the client of a request has logged in, also after Wrap.
func UserOf(r *http.Request) string {
	if r.Context().Value(sharedLoginKey{}) != nil {
		return secure.User
	}
	user, _, _ := r.BasicAuth()
	return user
}
