package ammerge

import (
	"cmp"
	"errors"
	"net"
	"net/mail"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/discord"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/slack"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ntfy"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

// localMailServer is also the mail server of Debian's sample configuration.
const localMailServer = "localhost:25"

// A receiverBuilder makes the receiver for one severity.
type receiverBuilder struct {
	*Delivery
	example    *yaml.Node // a receiver with one entry for each service
	global     *yaml.Node // the user's defaults, or nil
	isCritical bool
	receiver   *yaml.Node
}

// messagesOf returns the word by which a notify file limits an address to a severity.
func messagesOf(severity string) string {
	if severity == "critical" {
		return pager.PageReceiver
	}
	return pager.DayReceiver
}

// newReceiver returns a receiver without a name for those of the addresses that get all alerts of a severity. It is empty if none does.
func (d *Delivery) newReceiver(addresses []notify.Address, severity string, theirs, example config) (*yaml.Node, error) {
	b := receiverBuilder{
		Delivery:   d,
		example:    example.receiver("admin"),
		global:     yamledit.Get(theirs.root, "global"),
		isCritical: severity == "critical",
		receiver:   &yaml.Node{Kind: yaml.MappingNode},
	}

	for _, a := range addresses {
		if !slices.Contains(a.Receivers(), messagesOf(severity)) {
			continue
		}
		endpoints, err := a.Endpoints()
		if err != nil {
			return nil, err
		}
		for _, e := range endpoints {
			if err := b.addEndpoint(e); err != nil {
				return nil, err
			}
		}
	}
	return b.receiver, nil
}

func (b receiverBuilder) addEndpoint(e notify.Endpoint) error {
	switch {
	case e.SMTP != nil:
		return b.addSMTP(e.SMTP)
	case e.Telegram != nil:
		return b.addTelegram(e.Telegram)
	case e.Ntfy != nil:
		b.addNtfy(e.Ntfy, e.HasPriority)
	case e.Slack != nil:
		b.addSlack(e.Slack)
	case e.Discord != nil:
		b.addDiscord(e.Discord)
	default:
		return b.addMailbox(e.Mailbox)
	}
	return nil
}

// addEntry adds a copy of the example's entry to a list such as email_configs, and returns it.
func (b receiverBuilder) addEntry(list string) *yaml.Node {
	entry := yamledit.Clone(yamledit.Items(b.example, list)[0])
	if list != "email_configs" {
		dropTheirLogin(entry, b.global)
	}
	yamledit.Set(b.receiver, list, yamledit.Sequence(append(yamledit.Items(b.receiver, list), entry)...))
	return entry
}

// dropTheirLogin gives an entry the user's default http_config without its logins, which Alertmanager would send to our address.
func dropTheirLogin(entry, global *yaml.Node) {
	theirs := yamledit.Get(global, "http_config")
	if theirs == nil {
		return
	}
	logins := []string{"authorization", "basic_auth", "bearer_token", "bearer_token_file", "http_headers", "oauth2"}
	own := mapping(entry, "http_config")
	for pair := range slices.Chunk(yamledit.Clone(theirs).Content, 2) {
		if !slices.Contains(logins, pair[0].Value) {
			own.Content = append(own.Content, pair...)
		}
	}
}

// addMailbox sends through the user's default mail server, or else through that of the machine.
func (b receiverBuilder) addMailbox(to string) error {
	entry := b.addEntry("email_configs")
	setText(entry, "to", to)

	// Debian's sample has a sender that no server accepts.
	server := yamledit.Text(b.global, "smtp_smarthost")
	from := yamledit.Text(b.global, "smtp_from")
	if strings.HasSuffix(from, "@example.org") {
		from = ""
	}
	setText(entry, "from", cmp.Or(from, "root@"+b.Hostname))
	setText(entry, "hello", b.greeting(yamledit.Text(b.global, "smtp_hello")))
	if server != "" && server != localMailServer {
		setText(entry, "smarthost", server)
		return nil
	}

	if !b.HasMailServer {
		return errors.New("this machine has no mail server that could send to " + to + ": write the address of your provider into a file, " +
			"as smtp://USER:PASSWORD@mail.example.com:587/?from=FROM&to=TO, and use --notify FILE")
	}
	setText(entry, "smarthost", localMailServer)
	setBool(entry, "require_tls", false)
	return nil
}

func (b receiverBuilder) addSMTP(c *smtp.Config) error {
	server := net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port)))
	isLocal := c.Host == "localhost" || net.ParseIP(c.Host).IsLoopback()
	hasImplicitTLS := c.Port == smtp.ImplicitTLSPort
	hasLogin := c.Username != "" && c.Auth != smtp.AuthTypes.None
	theirServer := yamledit.Text(b.global, "smtp_smarthost")
	inheritsLogin := !hasLogin && yamledit.Text(b.global, "smtp_auth_username") != ""
	switch {
	case len(c.ToAddresses) == 0:
		return errors.New("smtp: the address has no recipient: add to=ADDRESS")
	case c.Encryption == smtp.EncMethods.ImplicitTLS && !hasImplicitTLS:
		return errors.New("smtp: Alertmanager uses implicit TLS only on port 465: use that port, or STARTTLS on port 587")
	case inheritsLogin && !isLocal && theirServer != server && theirServer != localMailServer:
		return errors.New("smtp: Alertmanager would send your smtp_auth_username and its password to " + server + ": give the address a login")
	}

	entry := b.addEntry("email_configs")
	setText(entry, "to", c.ToAddresses[0])
	setText(entry, "from", (&mail.Address{Name: c.FromName, Address: c.FromAddress}).String())
	setText(entry, "smarthost", server)
	setText(entry, "hello", b.greeting(c.ClientHost))

	// Alertmanager requires STARTTLS, or never uses it.
	setBool(entry, "require_tls", !hasImplicitTLS && (c.RequireStartTLS || c.UseStartTLS && !isLocal))
	if c.SkipTLSVerify {
		setBool(mapping(entry, "tls_config"), "insecure_skip_verify", true)
	}
	if hasLogin {
		setText(entry, "auth_username", c.Username)
		setText(entry, "auth_password", c.Password)
	}
	return nil
}

// greeting returns the name with which Alertmanager greets a mail server, unless the user has chosen one. Strict servers refuse a name
// without a domain.
func (d *Delivery) greeting(chosen string) string {
	switch {
	case chosen != "" && chosen != "localhost" && chosen != "auto":
		return chosen
	case d.IP != "" && !strings.Contains(d.Hostname, "."):
		return notify.AddressLiteral(d.IP)
	}
	return d.Hostname
}

// urgentUnlessEnded is a template for ntfy. Alertmanager makes a message for Discord green, 0x2ECC71, if all its alerts have ended.
const urgentUnlessEnded = "{{range .embeds}}{{if eq .color 3066993.0}}low{{else}}urgent{{end}}{{end}}"

// addNtfy uses Alertmanager's message for Discord. ntfy 2.10 or newer takes the title and the text from it, by the templates in the URL.
func (b receiverBuilder) addNtfy(c *ntfy.Config, hasPriority bool) {
	query := url.Values{
		"tpl": {"yes"},
		"t":   {"{{range .embeds}}{{.title}}{{end}}"},
		"m":   {"{{range .embeds}}{{.description}}{{end}}"},
	}
	switch {
	case hasPriority:
		query.Set("priority", strings.ToLower(c.Priority.String()))
	case b.isCritical && strings.EqualFold(c.Host, "ntfy.sh"): // a server before 2.17 refuses a template as the priority
		query.Set("priority", urgentUnlessEnded)
	case b.isCritical:
		query.Set("priority", "urgent")
	default:
		query.Set("priority", "low")
	}
	for name, value := range notify.NtfyOptions(c) {
		if name != "attach" && name != "filename" { // with these, ntfy expands no template
			query.Set(name, value)
		}
	}

	entry := b.addEntry("discord_configs")
	setText(entry, "webhook_url", c.GetAPIURL()+"?"+query.Encode())
	setText(entry, "title", `{{ template "quorate.title" . }}`)
	setText(entry, "message", `{{ template "quorate.text" . }}`+"\n"+`Status page: {{ template "quorate.page" . }}`)

	switch {
	case c.Username != "":
		login := mapping(entry, "http_config", "basic_auth")
		setText(login, "username", c.Username)
		setText(login, "password", c.Password)
	case c.Password != "": // an access token
		setText(mapping(entry, "http_config", "authorization"), "credentials", c.Password)
	}
	if c.DisableTLSVerification {
		setBool(mapping(entry, "http_config", "tls_config"), "insecure_skip_verify", true)
	}
}

func (b receiverBuilder) addSlack(c *slack.Config) {
	entry := b.addEntry("slack_configs")
	setText(entry, "api_url", c.Token.WebhookURL())
	if c.Token.IsAPIToken() {
		setText(entry, "api_url", "https://slack.com/api/chat.postMessage")
		setText(mapping(entry, "http_config", "authorization"), "credentials", strings.TrimPrefix(c.Token.Authorization(), "Bearer "))
	}
	if c.Channel != "webhook" {
		setText(entry, "channel", c.Channel)
	}
	setText(entry, "username", cmp.Or(c.BotName, "Quorate"))
}

func (b receiverBuilder) addTelegram(c *telegram.Config) error {
	chat, err := strconv.ParseInt(strings.Join(c.Chats, ","), 10, 64)
	if err != nil {
		return errors.New("telegram: Alertmanager needs the number of a chat, without a name or a topic: write chats=-1001234567890")
	}

	entry := b.addEntry("telegram_configs")
	setText(entry, "bot_token", c.Token)
	yamledit.Set(entry, "chat_id", &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!int", Value: strconv.FormatInt(chat, 10)})
	setBool(entry, "disable_notifications", !c.Notification || !b.isCritical)
	return nil
}

func (b receiverBuilder) addDiscord(c *discord.Config) {
	query := url.Values{"wait": {"true"}} // without wait, Discord also confirms a message that it then drops
	if c.ThreadID != "" {
		query.Set("thread_id", c.ThreadID)
	}
	address := "https://discord.com/api/webhooks/" + url.PathEscape(c.WebhookID) + "/" + url.PathEscape(c.Token) + "?" + query.Encode()
	setText(b.addEntry("discord_configs"), "webhook_url", address)
}

// mapping returns the mapping at a path of keys, and adds the missing ones.
func mapping(n *yaml.Node, path ...string) *yaml.Node {
	for _, key := range path {
		if yamledit.Get(n, key) == nil {
			yamledit.Set(n, key, &yaml.Node{Kind: yaml.MappingNode})
		}
		n = yamledit.Get(n, key)
	}
	return n
}

// setText sets a text in quotes, because Alertmanager's older YAML would read a password such as "no" or "1_0" as another type.
func setText(mapping *yaml.Node, key, value string) {
	text := yamledit.String(value)
	text.Style = yaml.SingleQuotedStyle
	yamledit.Set(mapping, key, yamledit.Clone(text))
}

func setBool(mapping *yaml.Node, key string, value bool) {
	yamledit.Set(mapping, key, &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!bool", Value: strconv.FormatBool(value)})
}
