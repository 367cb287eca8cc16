#!/usr/bin/env bash
# Resumes the kept machine in the directory of this script, runs ssh with the arguments, and pauses the machine again.
cd "$(dirname "$0")" || exit
echo cont 1<>monitor.in
trap 'echo stop 1<>monitor.in' EXIT
ssh -F none -i key -o UserKnownHostsFile=known_hosts -p "$(cat port)" root@127.0.0.1 "$@"
