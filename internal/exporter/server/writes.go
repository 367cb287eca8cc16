package server

import "net/http"

// guardWrite lets only a request of the status page itself change something, and only with a login. A browser sends its stored login
// with the form of any other site too.
func guardWrite(h http.Handler, hasLogin func() bool) http.Handler {
	var origins http.CrossOriginProtection
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _, sendsLogin := r.BasicAuth() // exporter-toolkit has checked it, if there is a login
		// CrossOriginProtection accepts a request without these headers, which an old browser sends for any site.
		namesOrigin := r.Header.Get("Sec-Fetch-Site") != "" || r.Header.Get("Origin") != ""

		switch {
		case !sendsLogin || !hasLogin():
			http.Error(w, "a change needs the login of this exporter: without one, use `quorate silence`", http.StatusForbidden)
		case !namesOrigin || origins.Check(r) != nil:
			http.Error(w, "this request is not from the status page: use its buttons, or `quorate silence`. "+
				"A proxy without HTTPS must pass on the header Host.", http.StatusForbidden)
		default:
			h.ServeHTTP(w, r)
		}
	})
}
