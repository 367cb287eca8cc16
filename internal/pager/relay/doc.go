// Package relay turns the alerts of a pager into messages, and delivers them by mail, chat services and webhooks.
//
// Alertmanager's own receivers cannot replace the relay: they know neither when a fault began nor the first step of its runbook, and
// Debian's version of Alertmanager does not support all of these services.
//
// # Input and output
//
// Alertmanager posts a webhook for each receiver. The relay compares it with what that receiver has got from all pagers, and sends
// only what is new. It asks Prometheus whether an end is a real repair, and an exporter for the current problems of the cluster.
//
// The relay also polls Alertmanager, because some webhooks come too late or never. So a message is sent in one of four ways:
//
//	serveWebhook      the usual message
//	outboxSender      a loss of quorum, before the watchdog resets the node; a critical alert that a reset kept from being sent
//	secondLossSender  a node with guests that is lost again within minutes
//	missingEndSender  the end of an alert that ended while it was suppressed, or while Alertmanager was off
//
// # State
//
//	outbox     the critical alerts that a receiver may not have got                    outbox.json
//	sentLog    this relay's last message about each alert to each receiver             sent.json
//	sharedLog  the times of the last messages of all pagers, as Prometheus has them    in memory
//
// The relays have no connection to each other. The exporter on the node of each relay exports these logs as metrics. If a relay
// cannot tell whether a message was sent, it sends it: a duplicate is better than no message.
//
// # Goroutines
//
// Serve owns the goroutines: those of the HTTP server, one that polls Alertmanager and saves the files, one that reads the sharedLog,
// and one for each sender and receiver. Only a call of shoutrrr that has exceeded its time limit can outlive Serve.
//
// # Terms
//
//	pager         Prometheus, Alertmanager and the relay on one node
//	address       one line of the notify file
//	receiver      one chat, room, topic or mailbox of an address; "page" and "day" are called Alertmanager receivers
//	start, end    the message that an alert fires, and the message that it is resolved
//	open          a receiver has got the start of an alert, but not yet its end
//	outage        the cluster has no quorum, or does not answer
//	event         an alert about something past, such as a boot; its end gets no message
//	late message  a message about an alert of the outbox that Alertmanager no longer has
//	story         the list of current problems that an exporter supplies for a message
//	aftermath     the nodes and guests that are not back after a fault, as the message about its end lists them
//	evidence      the logs and Prometheus queries with which the relay decides about one message
package relay
