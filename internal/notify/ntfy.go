package notify

import (
	"errors"
	"maps"
	"net/url"
	"regexp"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ntfy"
)

var ntfyTopic = regexp.MustCompile(`^[-_A-Za-z0-9]{1,64}$`)

// CheckTopic returns an error if an address of ntfy has no valid topic. ntfy reads pve/secret as the topic pve and the ID of a message, and
// accepts it. So an installed address with such a topic may work, and still gets its messages.
func (a Address) CheckTopic() error {
	if a.Kind() != "ntfy" {
		return nil
	}
	service, err := a.service()
	if s, isNtfy := service.(*ntfy.Service); err != nil || !isNtfy || ntfyTopic.MatchString(s.Config.Topic) {
		return nil
	}
	return errors.New("write a topic of at most 64 letters, digits, - and _; " +
		"with a slash, ntfy publishes the messages under the part before it, which others may guess")
}

// CheckOwnTopic returns an error if an address of ntfy still has the topic of the examples.
func (a Address) CheckOwnTopic() error {
	if u, err := url.Parse(a.URL); err == nil && u.Scheme == "ntfy" && u.Path == "/TOPIC" {
		return errors.New("replace TOPIC by a name that others cannot guess, because all who know it can read the messages")
	}
	return nil
}

// NtfyOptions returns the options of an address that each message gets. ntfy takes them as headers, or in the query of its URL.
func NtfyOptions(c *ntfy.Config) map[string]string {
	options := map[string]string{
		"tags":     strings.Join(c.Tags, ","),
		"delay":    c.Delay,
		"actions":  strings.Join(c.Actions, ";"),
		"click":    c.Click,
		"attach":   c.Attach,
		"icon":     c.Icon,
		"filename": c.Filename,
		"email":    c.Email,
		"cache":    pick(c.Cache, "", "no"),
		"firebase": pick(c.Firebase, "", "no"),
	}
	maps.DeleteFunc(options, func(_, value string) bool { return value == "" })
	return options
}
