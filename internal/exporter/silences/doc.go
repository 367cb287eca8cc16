// Package silences adds, lists and ends the silences of the status page, and keeps Alertmanager from hiding a fault that has returned.
// It stores nothing: Alertmanager has the silences, and Prometheus the past of each alert.
//
// An acknowledgement is a silence with all labels of one alert. Alertmanager would also apply it to the next fault with these labels. So
// a [Keeper] ends it when the fault has ended or is worse, or when Prometheus was blind for so long that it cannot tell.
//
// Alertmanager sends a message only if a group differs from its last message, and compares only labels. It does not log the end of a
// silenced or inhibited alert, nor one that a return overtakes. That return would wait for the next reminder. So the Keeper posts an ended
// copy of the alert, with a further label. The group then differs, and Quorate's templates do not print such a copy. For a receiver
// of the user that sends no ends, the copy fires for a short time.
//
// [Keeper.Run] is the only goroutine.
package silences
