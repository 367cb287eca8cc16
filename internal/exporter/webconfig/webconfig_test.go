package webconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	hash    = "$2b$04$9TfO14DRNpd5n5pzCRLBhua9vS0HCqJZWjGuKEWKG4WcBeyutGb9C"
	example = "# TLS\ntls_server_config:\n  cert_file: web.pem\n  # not older\n  min_version: TLS12\n\nbasic_auth_users:\n  me: " + hash + "\n"
)

func load(name string, data []byte) (string, error) {
	f, err := Parse(name, data)
	if err != nil {
		return "", err
	}
	if err := f.Check(); err != nil {
		return "", err
	}
	text, err := f.Inline(map[string]string{"pager": "x"})
	return string(text), err
}

func TestTheFileIsReadHoweverItWasSaved(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "web.pem"), []byte("\ufeffCERTIFICATE"), 0o600); err != nil {
		t.Fatal(err)
	}
	all := testkit.Saved(example)
	all["curly quotes"] = []byte(strings.NewReplacer("me:", "“me”:", hash, "‘"+hash+"’", "web.pem", "„web.pem“").Replace(example))
	const want = "basic_auth_users:\n    me: " + hash + "\n    pager: x\ntls_server_config:\n    cert: CERTIFICATE\n    min_version: TLS12\n"
	for name, data := range all {
		if got, err := load(filepath.Join(dir, "web.yml"), data); got != want || err != nil {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
}

func TestErrorsNameTheLineOfTheFileAndTheCause(t *testing.T) {
	for _, tt := range []struct{ old, new, want string }{
		{"min_version", "minimum_version", `line 5: unknown key "minimum_version"`},
		{"TLS12", "TLS1.2", "line 5: min_version: unknown TLS version"},
		{"TLS12", "[s3cr3t]", "line 5: min_version: expected a text"},
		{"web.pem", "none.pem", "line 3: cert_file: open none.pem"},
		{"web.pem", "'we\u200bb.pem'", "line 3: cert_file: open we\u200bb.pem: no such file or directory; the path contains the invisible"},
		{hash, "'\u200b" + hash + "'", "line 8: the line contains the invisible character U+200B"},
		{"  min_version", "  cert_file", "line 5: the key is already in line 3"},
		{hash, "s3cr3t", "line 8: the password is not a complete bcrypt hash"},
		{hash, hash[:59], "line 8: the password is not a complete bcrypt hash"},
		{hash, "$apr1$s3cr3t$x", "line 8: the password is not a complete bcrypt hash"},
		{"me: ", "me:", "line 8: write USER: HASH"},
		{hash, hash + "\n  you:" + hash, "line 9: write USER: HASH"},
		{"  me", "\tme", "line 8: the line begins with a tab"},
		{"  me", "\u00a0\u00a0me", "line 8: the line contains a non-breaking"},
		{"me: ", "me:\u00a0", "line 8: the line contains a non-breaking"},
		{"me: ", "me\u00a0: ", "line 8: the line contains a non-breaking"},
		{"me: ", "j\xf6rg: ", "line 8: the line contains a character that is not UTF-8"},
		{"me: ", "me: \x1b", "line 8: the line contains the control character U+001B"},
		{"# TLS", "```yaml", "line 1: the line belongs to Markdown"},
		{"\nbasic", "---\nbasic", "line 7: a second YAML document"},
	} {
		for encoding, data := range testkit.Encodings(strings.Replace(example, tt.old, tt.new, 1)) {
			if strings.Contains(tt.new, "\xf6") && encoding != "UTF-8" {
				continue
			}
			_, err := load("web.yml", data)
			if err == nil || !strings.HasPrefix(err.Error(), "web configuration web.yml, "+tt.want) || strings.Contains(err.Error(), "s3cr3t") {
				t.Errorf("%q in %s: got %v, want %s", tt.new, encoding, err, tt.want)
				break
			}
		}
	}
}

func TestAllOptionsOfTheToolkitAreAccepted(t *testing.T) {
	text := "tls_server_config:\n  cipher_suites: [TLS_AES_128_GCM_SHA256]\n  curve_preferences: [X25519]\n  client_allowed_sans: [a]\n" +
		"  prefer_server_cipher_suites: true\nhttp_server_config:\n  http2: false\n  headers: {X-Frame-Options: deny}\n" +
		"rate_limit: {burst: 5, interval: 1s}\nbasic_auth_users: {1234: " + hash + "}\n"
	if got, err := load("web.yml", []byte(text)); err != nil || !strings.Contains(got, `"1234": `+hash+"\n    pager: x") {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestLostUsersAreNoticed(t *testing.T) {
	for text, unfinished := range map[string]bool{
		"": true, "# nothing\n": true, "basic_auth_users:\n  # me: x\n": true,
		"{}": false, "basic_auth_users: {}\n": false, "http_server_config: {http2: false}\n": false,
	} {
		f, err := Parse("web.yml", []byte(text))
		if err != nil || f.Check() != nil || f.HasUsers() || (f.Unfinished() != nil) != unfinished {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestTheToolkitGetsTrueAndFalse(t *testing.T) {
	for word, want := range map[string]string{"off": "false", "No": "false", "yes": "true", "true": "true"} {
		got, err := load("web.yml", []byte("http_server_config: {http2: "+word+"}\n"))
		if err != nil || got != "http_server_config:\n    http2: "+want+"\n" {
			t.Errorf("%s: %v\n%s", word, err, got)
		}
	}
}
