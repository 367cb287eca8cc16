package nodes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strings"
)

// An externalShell runs each command through the SSH client in SSHConfig.Command. That client checks the host keys itself.
type externalShell struct {
	cfg  SSHConfig
	host Host
}

// sshFailed is the exit code of ssh(1) if the connection failed.
const sshFailed = 255

func (s *externalShell) Run(ctx context.Context, c Command) (Output, error) {
	args := append([]string{}, s.cfg.Command[1:]...)
	host, port, err := net.SplitHostPort(s.host.SSH)
	if err == nil {
		args = append(args, "-p", port)
	} else { // the address has no port, so the client's configuration decides
		host = s.host.SSH
	}
	args = append(args,
		"-o", "BatchMode=yes",
		"-o", fmt.Sprintf("ServerAliveInterval=%d", int(sshKeepAliveInterval.Seconds())),
		"-o", fmt.Sprintf("ServerAliveCountMax=%d", int(sshKeepAliveTimeout/sshKeepAliveInterval)),
		s.cfg.User+"@"+host, "--", commandLine(c))

	cmd := exec.CommandContext(ctx, s.cfg.Command[0], args...)
	cmd.WaitDelay = sshKillTimeout
	stdout := NewOutputBuffer(c)
	var stderr bytes.Buffer
	cmd.Stdin = bytes.NewReader(c.Stdin)
	cmd.Stdout = stdout
	cmd.Stderr = &stderr
	err = cmd.Run()

	var exit *exec.ExitError
	exited := errors.As(err, &exit) && exit.Exited() // false if a signal has killed the client, which is no answer of the node
	switch {
	case err == nil:
		return commandResult(s.host.Name, c, stdout.String(), stderr.String(), 0)
	case exited && exit.ExitCode() != sshFailed && ctx.Err() == nil:
		return commandResult(s.host.Name, c, stdout.String(), stderr.String(), exit.ExitCode())
	case ctx.Err() != nil:
		err = ctx.Err()
	case exited: // the connection has failed, and ssh prints the reason in its first line
		first, _, _ := strings.Cut(stderr.String(), "\n")
		err = errors.New(strings.TrimSpace(first))
	}
	return Output{Stderr: stderr.String()}, &LostError{s.host.Name, "run " + s.cfg.Command[0], err}
}
