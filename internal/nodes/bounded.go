package nodes

import (
	"strconv"
	"time"
)

// TimedOut is the exit code of a command from Bounded that has reached its time limit.
const TimedOut = 124

// Bounded wraps a command so that the node itself limits its time and the size of its output. The command then ends even if the connection
// is lost. Only the first bytes of the output are kept. So if the output has exactly that length, assume that it was cut off.
func Bounded(c Command, limit time.Duration, bytes int) Command {
	// $1 is the time limit, $2 the size limit, and the rest is the command. PIPESTATUS gives the exit code of timeout instead of head.
	const script = `timeout --kill-after=2 "$1" "${@:3}" | head --bytes="$2"; exit "${PIPESTATUS[0]}"`
	seconds := max(int(limit/time.Second), 1) // for timeout(1), 0 would mean no limit
	c.Argv = append([]string{"bash", "-c", script, "bounded", strconv.Itoa(seconds), strconv.Itoa(bytes)}, c.Argv...)
	return c
}
