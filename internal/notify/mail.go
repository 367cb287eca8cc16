package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/mail"
	"net/netip"
	"net/textproto"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	library "github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	gomail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// DatacenterConfig is the file with the cluster-wide options of Proxmox VE, among them the sender of mail and the HTTP proxy.
const DatacenterConfig = "/etc/pve/datacenter.cfg"

// mailAddress matches one e-mail address without a name, brackets or quotes.
var mailAddress = regexp.MustCompile(`^[^<>()",;:=@'][^<>()",;:=@]*@[^<>()",;:=@']+$`)

// mailURL returns the smtp:// address that sends to a plain e-mail address through the node's own mail server.
func mailURL(to string, from mail.Address) string {
	q := url.Values{
		"from": {from.Address}, "fromname": {cmp.Or(from.Name, "Quorate")},
		"to": {to}, "auth": {"None"}, "encryption": {"None"}, "starttls": {"No"},
	}
	return "smtp://127.0.0.1:25/?" + q.Encode()
}

// ReadDatacenter returns the options email_from and http_proxy of the datacenter.cfg at path. The default sender is root, to which the mail
// server adds the node's domain. The default proxy is nil.
func ReadDatacenter(path string) (sender mail.Address, proxy *url.URL) {
	sender.Address = "root"
	text, _ := os.ReadFile(path) // without the file, the defaults apply

	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		switch key {
		case "http_proxy":
			if u, err := url.Parse(strings.Trim(value, `"' `)); err == nil && u.Host != "" {
				proxy = u
			}
		case "email_from": // the value can be quoted, and can have the form NAME <ADDRESS>
			const around = `"'<> `
			name, address, ok := strings.Cut(value, "<")
			if !ok {
				name, address = "", value
			}
			if address = strings.Trim(address, around); mailAddress.MatchString(address) {
				sender = mail.Address{Name: strings.Trim(name, around), Address: address}
			}
		}
	}
	return sender, proxy
}

// NewClient returns a client that uses proxy for hosts on the internet, and reaches hosts in private networks directly. If proxy is nil,
// the proxy of the environment applies.
func NewClient(proxy *url.URL) *http.Client {
	t := &http.Transport{IdleConnTimeout: time.Minute, TLSHandshakeTimeout: 10 * time.Second, ForceAttemptHTTP2: true}
	t.Proxy = http.ProxyFromEnvironment
	if proxy != nil {
		t.Proxy = func(req *http.Request) (*url.URL, error) {
			addresses, err := (&net.Resolver{}).LookupNetIP(req.Context(), "ip", req.URL.Hostname())
			if err == nil && isPrivateHost(addresses) {
				return nil, nil
			}
			return proxy, nil
		}
	}
	return &http.Client{Transport: t}
}

// isPrivateHost returns whether any address of a host is private. In a LAN with IPv6, the first address is usually a public one.
func isPrivateHost(addresses []netip.Addr) bool {
	vpn := netip.MustParsePrefix("100.64.0.0/10") // shared address space (RFC 6598), used by Tailscale and carrier-grade NAT
	return slices.ContainsFunc(addresses, func(to netip.Addr) bool {
		to = to.Unmap()
		return to.IsPrivate() || to.IsLoopback() || vpn.Contains(to)
	})
}

// sendMail sends a message to the mailbox of an smtp:// address. It closes the connection if ctx ends.
//
// It uses go-mail's package smtp directly, because go-mail's Client would send the default sender root as <root@>.
func sendMail(ctx context.Context, c *library.Config, n Notification) error {
	if len(c.ToAddresses) == 0 {
		return &refusedError{"the address has no recipient"}
	}
	c.FixEmailTags() // restores the + in user+tag@example.com, which URL decoding has turned into a space

	server := net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port)))
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", server)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	stopClosing := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stopClosing()

	security := &tls.Config{ServerName: c.Host, InsecureSkipVerify: c.SkipTLSVerify}
	portImpliesTLS := c.Encryption == library.EncMethods.Auto && c.Port == library.ImplicitTLSPort
	implicitTLS := c.Encryption == library.EncMethods.ImplicitTLS || portImpliesTLS
	if implicitTLS {
		conn = tls.Client(conn, security)
	}
	client, err := smtp.NewClient(conn, c.Host)
	if err != nil {
		return mailError(err)
	}

	ip, _, _ := net.SplitHostPort(conn.LocalAddr().String()) // the address of a TCP connection always has a port
	if err := client.Hello(cmp.Or(c.ClientHost, AddressLiteral(ip))); err != nil {
		return mailError(err)
	}
	if offered, _ := client.Extension("STARTTLS"); c.UseStartTLS && !implicitTLS && offered {
		if err := client.StartTLS(security); err != nil {
			return mailError(err)
		}
	} else if c.RequireStartTLS && !implicitTLS {
		return &refusedError{"the mail server does not offer STARTTLS"}
	}

	if c.Username != "" && c.Auth != library.AuthTypes.None {
		_, methods := client.Extension("AUTH")
		if err := client.Auth(mailLogin(c, strings.Fields(methods))); err != nil {
			return mailError(err)
		}
	}
	return submitMail(client, c, n)
}

// submitMail hands one mail to a server to which the client is connected and logged in, and ends the session.
func submitMail(client *smtp.Client, c *library.Config, n Notification) error {
	if err := client.Mail("<" + c.FromAddress + ">"); err != nil {
		return mailError(err)
	}
	if err := client.Rcpt("<" + c.ToAddresses[0] + ">"); err != nil {
		return mailError(err)
	}

	data, err := client.Data()
	if err != nil {
		return mailError(err)
	}
	if _, err := mailMessage(c, n).WriteTo(data); err != nil {
		return err
	}
	if err := data.Close(); err != nil {
		return mailError(err)
	}

	_ = client.Quit() // the server has accepted the mail, so an error here does not matter
	return nil
}

// mailLogin chooses an authentication method that the server offers. Microsoft 365 and Exchange offer LOGIN, but not PLAIN.
func mailLogin(c *library.Config, offered []string) smtp.Auth {
	const withoutTLS = false // with false, go-mail sends the password only over TLS, or to localhost
	switch {
	case c.Auth == library.AuthTypes.CRAMMD5:
		return smtp.CRAMMD5Auth(c.Username, c.Password)
	case slices.Contains(offered, "LOGIN") && !slices.Contains(offered, "PLAIN"):
		return smtp.LoginAuth(c.Username, c.Password, c.Host, withoutTLS)
	}
	return smtp.PlainAuth("", c.Username, c.Password, c.Host, withoutTLS)
}

// mailError turns a permanent error of the mail server (5xx) into a *refusedError.
func mailError(err error) error {
	if answer, ok := errors.AsType[*textproto.Error](err); ok && answer.Code >= 500 {
		return &refusedError{answer.Error()}
	}
	return withCertificateHelp(err)
}

// mailMessage returns the mail for a notification. go-mail adds the date and a Message-ID.
func mailMessage(c *library.Config, n Notification) *gomail.Msg {
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	// From and To are set as raw headers, because go-mail refuses an address without a domain. The mail server adds the domain.
	from := mail.Address{Name: c.FromName, Address: c.FromAddress}
	m.SetGenHeaderPreformatted("From", strings.ReplaceAll(from.String(), "@>", ">"))
	m.SetGenHeaderPreformatted("To", "<"+c.ToAddresses[0]+">")
	m.Subject(strings.Join(strings.Fields(n.Title), " "))
	m.SetGenHeader("Auto-Submitted", "auto-generated")
	if n.HighPriority {
		m.SetImportance(gomail.ImportanceHigh)
	}
	if c.UseHTML {
		m.SetBodyString(gomail.TypeTextHTML, htmlLines(n.Body))
	} else {
		m.SetBodyString(gomail.TypeTextPlain, n.Body)
	}
	return m
}
