package scrub

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// Error messages often have the name of a secret right before their cause, as in "cannot read authkey: Permission denied". These patterns
// recognize such a cause, so that it is not removed as if it were the value of the secret.
var (
	// systemError matches the rest of a line if that is only the text of an errno value.
	systemError = lazyregexp.New(`(?i)^(\(\d+\) )?(` + strings.Join([]string{
		`permission denied|operation not (permitted|supported)|no such (file or directory|device)|file exists|(is|not) a directory`,
		`input/output error|read-only file system|no space left on device|disk quota exceeded|stale file handle|structure needs cleaning`,
		`device or resource busy|resource temporarily unavailable|cannot allocate memory|too many open files|invalid argument|broken pipe`,
		`transport endpoint is not connected|connection (refused|timed out|reset by peer)|no route to host|network is unreachable`,
		`(host|network) is down|software caused connection abort|interrupted system call|bad (file descriptor|message)|remote i/o error`,
		`no such device or address|no data available|no medium found|file (too large|name too long)|too many levels of symbolic links`,
		`required key not available|key has (expired|been revoked)|key was rejected by service|function not implemented|protocol error`,
	}, "|") + `)( \([a-z ]*\d+\))?( at /usr/\S+ line \d+)?[.!"']*(\n|$)`)
	// errorStart matches the first word of an error message, or the start of a file path. A key or token never begins like this, but a
	// passphrase can.
	errorStart = lazyregexp.New(`^((?i:failed|failure|unable|cannot|can't|could|couldn't|error|invalid|bad|no|not|got|timeout|timed|permission|` +
		`connection|command|unexpected|unknown|missing|expired|verification|authentication)([:,]? |$)|/(etc|var|root|run|usr)/)`)
	// notSecret matches a name and its separator that only look like those of a secret: "Sense Key:" is followed by the class of a SCSI
	// error.
	notSecret = lazyregexp.New(`(?i)\bsense[ _]?key\s*[:=]\s*$`)
	// statement matches the end of a sentence about a secret, as in "no password set".
	statement = lazyregexp.New(`(?i)^(set|specified|given|provided|mismatch|forbidden|rejected|denied|already exists|` +
		`(verification|validation|rotation)( failed)?|parameter(, no user set)?|timeout\))[.!]?$`)
)

// isCause reports whether the text after the name of a secret is harmless, such as the cause of an error, and not the secret's value.
// before is the text up to and including the name and its separator, and after is the rest.
func isCause(name, before, after string) bool {
	switch {
	case notSecret.MatchString(tail(before)):
		return true
	case name == "secret_id": // in Ceph's logs, this is only the serial number of a rotating key
		return smallNumber.MatchString(after)
	case !strings.HasSuffix(before, ": "):
		return false
	}

	// A passphrase can begin like an error message. So the first word is enough only for a secret that cannot have spaces.
	beginsWithError := !canHaveSpaces(name) && errorStart.MatchString(after)
	return systemError.MatchString(after) || beginsWithError
}
