// Package notify parses the addresses of people, and sends a finished message to one of them: by mail, chat service or webhook.
//
// An [Address] is one line of a notify file, or one value of --notify. It can contain a secret, so it is never shown.
// A [Sender] fits a [Notification] to the limits and the markup of the service, and reports success only if the service has confirmed it.
// [Address.Endpoints] returns the settings with which Alertmanager sends to an address by itself.
//
// The package decides nothing about alerts, and does not retry. Only a call of shoutrrr that has exceeded its time limit outlives a Send.
package notify
