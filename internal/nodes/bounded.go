package nodes

import (
	"strconv"
	"time"
)

// TimedOut is the exit code of a Bounded command that took too long.
const TimedOut = 124

// Bounded wraps a command so that the node itself limits its time and the size of its output. The command then ends even if the connection
// is lost. The output up to the limit is kept. If it has exactly the given number of bytes, assume that it was cut off.
func Bounded(c Command, limit time.Duration, bytes int) Command {
	const script = `timeout --kill-after=2 "$1" "${@:3}" | head --bytes="$2"; exit "${PIPESTATUS[0]}"`
	seconds := max(int(limit/time.Second), 1) // for timeout(1), 0 would mean no limit
	c.Argv = append([]string{"bash", "-c", script, "bounded", strconv.Itoa(seconds), strconv.Itoa(bytes)}, c.Argv...)
	return c
}
