package nodes

import (
	"strconv"
	"time"
)

// TimedOut is the exit code of a Bounded command that took too long.
const TimedOut = 124

// Bounded limits the time and the output of a command on the node, so that it also ends if the connection is lost. The output
// until then is kept. It is cut if it has exactly the given size.
func Bounded(c Command, limit time.Duration, bytes int) Command {
	const script = `timeout --kill-after=2 "$1" "${@:3}" | head --bytes="$2"; exit "${PIPESTATUS[0]}"`
	seconds := max(int(limit/time.Second), 1) // 0 would be no limit
	c.Argv = append([]string{"bash", "-c", script, "bounded", strconv.Itoa(seconds), strconv.Itoa(bytes)}, c.Argv...)
	return c
}
