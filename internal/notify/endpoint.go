package notify

import (
	"fmt"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/discord"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/slack"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ntfy"
)

// An Endpoint is one mailbox, chat or topic of a service to which Alertmanager can send without the relay. One of its services is set.
type Endpoint struct {
	Mailbox  string // a plain e-mail address
	SMTP     *smtp.Config
	Ntfy     *ntfy.Config
	Slack    *slack.Config
	Telegram *telegram.Config
	Discord  *discord.Config

	HasPriority bool // the address has the option priority
}

// Endpoints returns where the messages for an address go. It fails for a service that only the relay supports.
func (a Address) Endpoints() (all []Endpoint, err error) {
	for _, one := range a.Split() {
		if one.isMail() {
			all = append(all, Endpoint{Mailbox: one.URL})
			continue
		}

		e := Endpoint{HasPriority: one.option("priority") != ""}
		service, _ := one.service() // the switch reports an address without a service
		switch s := service.(type) {
		case *smtp.Service:
			s.Config.FixEmailTags()
			e.SMTP = s.Config
		case *ntfy.Service:
			e.Ntfy = s.Config
		case *slack.Service:
			e.Slack = s.Config
		case *telegram.Service:
			e.Telegram = s.Config
		case *discord.Service:
			e.Discord = s.Config
		default:
			return nil, fmt.Errorf("only the pagers send to %s: use mail, ntfy, Slack, Telegram or Discord, or add a receiver to Alertmanager", a.Kind())
		}
		all = append(all, e)
	}
	return all, nil
}

// WithPlainSMTP adds usestarttls=no to an smtp:// address that has encryption=None and no login. For a Sender, that option only turns off
// implicit TLS, and STARTTLS is used if the server offers it. Alertmanager either requires STARTTLS or never uses it.
func (a Address) WithPlainSMTP() Address {
	if a.Kind() != "smtp" {
		return a
	}
	service, err := a.service()
	s, isSMTP := service.(*smtp.Service)
	if err != nil || !isSMTP {
		return a
	}

	namesStartTLS := a.option("usestarttls")+a.option("starttls") != "" || s.Config.RequireStartTLS
	if s.Config.Encryption == smtp.EncMethods.None && s.Config.Username == "" && !namesStartTLS {
		a.URL += "&usestarttls=no"
	}
	return a
}
