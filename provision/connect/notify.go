package connect

import (
	"context"
	"errors"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/provision/connect/stack"
)

// checkAddresses returns an error for the mistakes in --notify and --heartbeat that show without a message.
func (r *Run) checkAddresses(ctx context.Context) error {
	if err := checkTypedAddresses(r.Notify); err != nil {
		return usage(err.Error())
	}
	if err := stack.CheckFlags(r.Notify, r.Heartbeat); err != nil {
		return usage(err.Error())
	}
	all, err := notify.Addresses(r.Notify, "", textfile.ReadText)
	if err != nil {
		return err
	}

	for _, a := range append(all, notify.Address{URL: r.Heartbeat}) {
		u, err := url.Parse(a.URL)
		if err != nil {
			continue // an e-mail address need not be a URL
		}
		if err := a.CheckOwnTopic(); err != nil {
			return usage("--notify: " + err.Error())
		}

		// In the address of a chat, a token can have the place of the host.
		switch u.Scheme {
		case "ntfy", "smtp", "https", "http":
			if r.isUnknownHost(ctx, u.Hostname()) {
				return usage("this machine does not find " + u.Hostname() + " in DNS: correct the address after --notify or --heartbeat")
			}
		}
	}
	return nil
}

// checkTypedAddresses refuses an address that Alertmanager cannot send to, before the user is told to write it into a file.
func checkTypedAddresses(entries []string) error {
	for _, entry := range entries {
		typed, err := notify.ParseNotify(entry)
		if err != nil || !strings.Contains(entry, "://") { // stack.CheckFlags judges these
			continue
		}
		if err := ammerge.CheckAddresses(typed); err != nil {
			return err
		}
	}
	return nil
}

// isUnknownHost reports whether the Alertmanager of this machine certainly cannot resolve a name.
func (r *Run) isUnknownHost(ctx context.Context, host string) bool {
	if r.Prometheus != "" {
		return false // another machine sends the messages
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	_, err := r.LookupHost(ctx, host)
	failure, is := errors.AsType[*net.DNSError](err)
	if err != nil {
		r.Machine.Log.Debug("the host of an address is not resolved", "err", err)
	}
	return is && failure.IsNotFound
}
