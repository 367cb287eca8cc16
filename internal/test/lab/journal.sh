# Runs on a node. Writes the lines "PROGRAM MESSAGE" of the standard input to the node's own journal.
set -e
grep -q '/journal .*/var/log/journal ' /proc/self/mountinfo || { echo "the node has no journal of its own" >&2; exit 1; }
mkdir -p /run/systemd/journal /run/systemd/journald.conf.d
touch /run/systemd/journal/flushed # else journald writes to /run
# The messages of the kernel and its audit settings belong to the machine.
printf '[Journal]\nStorage=persistent\nReadKMsg=no\nAudit=\nForwardToWall=no\nSystemMaxUse=16M\n' >/run/systemd/journald.conf.d/zz-lab.conf
rm -f /run/systemd/journal/stdout /run/systemd/journal/io.systemd.journal
# journald does not start without the tree of cgroups, which the /sys of a node lacks.
SYSTEMD_LOG_TARGET=null unshare --mount sh -c 'mount -t cgroup2 none /sys/fs/cgroup && exec /lib/systemd/systemd-journald' </dev/null >/dev/null &
journald=$!
trap 'kill $journald; wait $journald' EXIT
until journalctl --sync 2>/dev/null </dev/null; do kill -0 $journald; sleep 0.1; done
count() { journalctl --quiet --identifier="$1" --output=cat </dev/null | wc -l; }
while read -r program message; do
	before=$(count "$program")
	echo "$message" | systemd-cat --identifier="$program"
	until [ "$(count "$program")" -gt "$before" ]; do kill -0 $journald; sleep 0.1; done
done
