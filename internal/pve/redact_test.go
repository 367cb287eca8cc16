package pve

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestAServerThatQuotesTheTokenPutsItIntoNoErrorAndNoValue(t *testing.T) {
	const secret = "5b2c8a1e-77d0+4c3a/91fe-0a6b3c9d2e41" // Proxmox VE makes no + and no /, but a token file can have them
	const header = "PVEAPIToken=" + testToken + "=" + secret

	logins := map[string]Auth{
		"a fixed token": {TokenID: testToken, TokenSecret: NewSecret(secret)},
		"a token file":  {ReadToken: func(context.Context) (string, error) { return testToken + "=" + secret, nil }},
	}
	quotes := map[string]string{
		"the header":         header,
		"the secret":         secret,
		"escaped as a query": url.QueryEscape(header),
		"escaped as a path":  url.PathEscape(header),
		"escaped twice":      url.QueryEscape(url.QueryEscape(header)),
		"escaped dashes":     strings.ReplaceAll(secret, "-", "%2d"),
	}
	servers := func(quote string) map[string]http.HandlerFunc {
		return map[string]http.HandlerFunc{
			"status line":       status("401 "+quote, ""),
			"message":           status("500 x", `{"message":"`+quote+`"}`),
			"parameter":         status("400 x", `{"errors":{"header":"`+quote+`"}}`),
			"end of a long one": status("500 "+strings.Repeat("x", 1010-len(quote))+quote, ""),
			"no HTTP":           func(w http.ResponseWriter, _ *http.Request) { raw(w, quote+"\r\n\r\n") },
			"wrong number":      reply(`{"data":{"number":"` + quote + `"}}`),
			"text":              reply(`{"data":{"text":"` + quote + `"}}`),
		}
	}

	a := newAuthority(t)
	for form, quote := range quotes {
		for place, handler := range servers(quote) {
			server := a.serve(t, handler)
			for name, login := range logins {
				var got struct {
					Number Int
					Text   string
				}
				client := a.client(t, func(c *Config) { c.Auth, c.ReadOnly = login, true }, server)
				err := client.Get(patient(t), "/x", &got)

				shown := fmt.Sprint(err, got.Text)
				isCutOff := place == "wrong number" // its error quotes only the beginning of the value
				isMasked := isCutOff || strings.Contains(shown, secretMask)
				if strings.Contains(shown, "5b2c") || !isMasked {
					t.Errorf("%s, %s in %s: %s", name, form, place, strings.ReplaceAll(shown, "xx", ""))
				}
			}
		}
	}
}

func TestAClientThatMayWriteGetsRepliesUnchanged(t *testing.T) {
	a := newAuthority(t)
	client := a.client(t, nil, a.serve(t, reply(`{"data":"`+testSecret+`"}`)))

	if got, err := Read[string](patient(t), client, "/x"); err != nil || got != testSecret {
		t.Errorf("got %q, %v", got, err)
	}
}
