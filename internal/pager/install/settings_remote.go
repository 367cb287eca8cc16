package install

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/textfile"
)

// parseRemoteWrite returns the URL for remote write. given is either the URL itself, or the name of a file that contains it. Errors do not
// quote the URL, because it can contain a password.
func parseRemoteWrite(given string, read func(string) ([]byte, error)) (string, error) {
	if strings.Contains(given, "://") {
		u, err := parseStoreURL(given)
		if err != nil {
			return "", err
		}
		if u.User != nil {
			return "", errors.New("other users can see a password in the list of processes: write the URL into a file, and give the name of the file")
		}
		return given, nil
	}

	data, err := read(given)
	if err != nil && strings.Contains(given, "@") { // given can be a URL with a password, which err would quote
		return "", errors.New("expected a URL that begins with http:// or https://, or a file with such a URL")
	}
	if err != nil {
		return "", fmt.Errorf("expected a URL that begins with http:// or https://, or a file with such a URL: %w", err)
	}

	var address string
	for i, line := range strings.Split(textfile.Decode(data), "\n") {
		if address, err = readStoreLine(address, line); err != nil {
			return "", fmt.Errorf("%s, line %d: %w", given, i+1, err)
		}
	}
	if address == "" {
		return "", fmt.Errorf("%s must have one line with a URL", given)
	}
	return address, nil
}

var (
	passwordLine = regexp.MustCompile(`^\s*(?i:password):[ \t]*(.*)$`)
	textAndURL   = regexp.MustCompile(`^[^/]+https?://`)
)

// readStoreLine reads one line of the file with the URL for remote write. The line can have the URL, a password for it, or nothing. address
// is the URL from the earlier lines, or "". The result is the URL as it is known after this line.
func readStoreLine(address, line string) (string, error) {
	if found := passwordLine.FindStringSubmatch(line); found != nil {
		return withPassword(address, found[1])
	}

	content := strings.Join(textfile.Lines([]byte(line)), " ") // without a comment
	line = textfile.Unquote(strings.TrimSpace(content))
	if line == "" {
		return address, nil
	}
	if address != "" {
		return "", errors.New("only a line `password: PASSWORD` can follow the URL")
	}
	_, err := parseStoreURL(line)
	return line, err
}

// withPassword puts a password into a URL, with the escapes that it needs there.
func withPassword(address, password string) (string, error) {
	u, err := url.Parse(address)
	if err != nil || u.User.Username() == "" {
		return "", errors.New("the password needs a URL with a user above it: write https://USER@HOST/PATH")
	}
	_, twice := u.User.Password()
	switch cause := textfile.PasswordCause(password); {
	case twice:
		return "", errors.New("there is already a password above: remove one of them")
	case password == "":
		return "", errors.New("the password is empty: write it after the colon")
	case cause != "":
		return "", errors.New("the password " + cause)
	case textfile.Unquote(password) != password, strings.Contains(password, " #"):
		return "", errors.New("the password has quotes or a comment: remove them; if they belong to it, write it into the URL")
	}
	u.User = url.UserPassword(u.User.Username(), password)
	return u.String(), nil
}

// parseStoreURL parses the URL of the remote store, and explains the usual mistakes without quoting the URL.
func parseStoreURL(address string) (*url.URL, error) {
	const ownLine = ", or write `password: PASSWORD` in the next line of the file"
	if cause := textfile.Cause(address); cause != "" {
		return nil, errors.New("the URL " + cause)
	}
	if textAndURL.MatchString(address) {
		return nil, errors.New("there is text before the URL: begin with http:// or https://")
	}
	if cause := textfile.LoginCause(address); cause != "" {
		return nil, errors.New("the user or password " + cause + ownLine)
	}

	u, err := url.Parse(address)
	// An unescaped #, / or ? in a password ends the host early. The rest of the password then shows up in the fragment, path or query.
	invalid := err != nil || u.Fragment != "" || strings.Contains(u.Path+u.RawQuery, "@")
	switch {
	case strings.Contains(address, " "):
		return nil, errors.New("the URL contains a space: write only the URL in its line")
	case invalid && strings.Contains(address, "@"):
		return nil, errors.New("the URL is not valid: check its host and port; in a password, write %23 for #, %2F for / and %3F for ?" + ownLine)
	case invalid, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return nil, errors.New("expected a URL such as http://HOST:8428/api/v1/write")
	case !isPort(cmp.Or(u.Port(), "80")):
		return nil, errors.New("the port of the URL must be between 1 and 65535")
	case u.Path == "" || u.Path == "/":
		return nil, errors.New("the URL has no path: add /api/v1/write for VictoriaMetrics, /api/v1/push for Mimir, or /api/v1/receive for Thanos")
	}
	return u, nil
}

func isPort(text string) bool {
	port, err := strconv.ParseUint(text, 10, 16)
	return err == nil && port > 0
}
