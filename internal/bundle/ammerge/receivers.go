package ammerge

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// discardReceiver has no address, so alerts that are routed to it are not sent.
const discardReceiver = "quorate-nobody"

// IsCopy reports whether a receiver is a copy that an earlier release of Quorate has made of one of the user's receivers. Such copies have
// fixed names.
func IsCopy(receiver string) bool { return receiver == "quorate-page" || receiver == "quorate-day" }

// placeholder matches the dummy addresses of Debian's default alertmanager.yml and of our example, in the canonical form of a receiver.
var placeholder = regexp.MustCompile(`"to":"[^"]*@example\.org"|"http://127\.0\.0\.1:9095/(page|day)"`)

func quoted(names []string) string {
	var all []string
	for _, name := range names {
		all = append(all, strconv.Quote(name))
	}
	return strings.Join(all, ", ")
}

// receiver returns the entry with a name, or nil.
func (c config) receiver(name string) *yaml.Node {
	for _, r := range yamledit.Items(c.root, "receivers") {
		if yamledit.Text(r, "name") == name {
			return r
		}
	}
	return nil
}

// hasAddress reports whether a receiver exists and sends anywhere: it has a list with entries, such as email_configs.
func (c config) hasAddress(name string) bool {
	r := c.receiver(name)
	return r != nil && slices.ContainsFunc(r.Content, func(value *yaml.Node) bool { return len(yamledit.Items(value)) > 0 })
}

func (c config) hasPlaceholder(name string) bool {
	r := c.receiver(name)
	return r != nil && placeholder.MatchString(yamledit.Canonical(r))
}

// isReal reports whether a route sends to an address that is no example.
func (c config) isReal(r *amroute.Route) bool {
	return c.hasAddress(r.Receiver()) && !c.hasPlaceholder(r.Receiver())
}

// checkChosen refuses receivers that the file does not have.
func (c config) checkChosen(choice Choice) error {
	var known []string
	for _, r := range yamledit.Items(c.root, "receivers") {
		known = append(known, yamledit.Text(r, "name"))
	}
	for _, name := range slices.Concat(choice.Critical, choice.Warning) {
		switch {
		case slices.Contains(known, name):
		case choice.Delivery != nil: // `quorate connect` has no flags for that choice
			return fmt.Errorf("the file has no receiver %q: correct that name in the line with %q, or remove that line", name, "# "+strings.TrimSpace(choiceNotePrefix))
		default:
			return fmt.Errorf("the file has no receiver %q: choose from [%s] with --critical-receiver and --warning-receiver", name, quoted(known))
		}
	}
	return nil
}

// checkRoutedReceivers returns an error if one of the user's routes names a receiver that the resulting file will not have. ours are the
// receivers that Quorate's block will add.
func (c config) checkRoutedReceivers(ours ...string) error {
	for _, r := range c.route.All() {
		name := yamledit.Text(r.Node, "receiver")
		switch {
		case name == "", c.receiver(name) != nil, slices.Contains(ours, name):
		case IsCopy(name), name == discardReceiver:
			return fmt.Errorf("line %d: your route uses the receiver %q, which this command removes: name one of your own receivers", r.Node.Line, name)
		default:
			return fmt.Errorf("line %d: the file has no receiver %q: correct this route", r.Node.Line, name)
		}
	}
	return nil
}

// templateCall matches a call of our templates in the canonical form of a node.
var templateCall = regexp.MustCompile(`template +\\"quorate\.`)

// callsOurTemplates reports whether the user has put our templates into a receiver.
func (c config) callsOurTemplates() bool { return templateCall.MatchString(yamledit.Canonical(c.root)) }

// listsOurTemplates reports whether the user's own entries below `templates` name the file with our templates. A wildcard does not count,
// because it is unknown which files it matches.
func (c config) listsOurTemplates() bool {
	return slices.ContainsFunc(yamledit.Items(c.root, "templates"), func(file *yaml.Node) bool {
		return path.Base(file.Value) == path.Base(amtemplate.Path)
	})
}

// shortMail has the settings of an entry of email_configs that give it Quorate's texts.
const shortMail = `  headers: {Subject: '{{ template "quorate.mail.subject" . }}'}
  html: ''
  text: '{{ template "quorate.mail.body" . }}'`

// withDefaultMail returns the names of the receivers that send a mail with Alertmanager's default text to a real address.
func (c config) withDefaultMail() (names []string) {
	hasDefaultText := func(mail *yaml.Node) bool {
		return yamledit.Get(mail, "text") == nil && yamledit.Get(mail, "html") == nil
	}
	for _, r := range yamledit.Items(c.root, "receivers") {
		name := yamledit.Text(r, "name")
		if !c.hasPlaceholder(name) && slices.ContainsFunc(yamledit.Items(r, "email_configs"), hasDefaultText) {
			names = append(names, name)
		}
	}
	return names
}
