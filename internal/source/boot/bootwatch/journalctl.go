package bootwatch

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
)

// The limits of one run of journalctl. The output is read line by line, and only the entries that matter are kept.
const (
	commandTimeout = 30 * time.Second
	outputLimit    = 4 << 20   // bytes
	lineLimit      = 512 << 10 // bytes; large, because a whole record of pstore is one line
	keptLimit      = 1000      // entries
)

// A Runner runs journalctl, and calls read with its output. read may return before it has read all of the output.
type Runner func(ctx context.Context, argv []string, read func(io.Reader) error) error

// Journalctl is the Runner that executes journalctl on this machine.
func Journalctl(ctx context.Context, argv []string, read func(io.Reader) error) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.WaitDelay = time.Second
	var stderr firstBytes
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}

	readErr := read(stdout)

	// If there is still a byte to read, the function read has stopped early. Kill journalctl then, because it would block on the full pipe,
	// and ignore its exit status.
	_, nextByteErr := stdout.Read(make([]byte, 1))
	stoppedEarly := nextByteErr == nil
	if stoppedEarly {
		_ = cmd.Process.Kill()
	}

	err = cmd.Wait()
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("journalctl did not end in time: %w", ctx.Err())
	case err != nil && !stoppedEarly:
		return fmt.Errorf("journalctl: %w: %s", err, strings.Join(strings.Fields(string(stderr.text)), " "))
	}
	return readErr
}

// firstBytes is an io.Writer that keeps the first 300 bytes and discards the rest.
type firstBytes struct{ text []byte }

func (f *firstBytes) Write(p []byte) (int, error) {
	const maxBytes = 300
	room := maxBytes - len(f.text)
	f.text = append(f.text, p[:min(len(p), room)]...)
	return len(p), nil
}

// An output is what one run of journalctl has written.
type output struct {
	text    string          // set by readText; the other fields are set by readEntries
	entries []journal.Entry // only the entries that the caller has asked to keep
	cursor  string          // the cursor of the last entry that was read, kept or not; "" if there was no entry
	latest  time.Duration   // the highest uptime of all entries that were read
}

// run runs journalctl, and lets read fill the result. While an earlier journalctl still hangs, for example on a disk, run starts no
// second one and returns an error.
func (w *Watch) run(ctx context.Context, argv []string, read func(io.Reader, *output) error) (output, error) {
	started := false
	out, err := w.flight.Do(ctx, func() (out output, err error) {
		started = true
		limited, cancel := context.WithTimeout(ctx, commandTimeout)
		defer cancel()
		err = w.config.Journalctl(limited, argv, func(r io.Reader) error { return read(r, &out) })
		return out, err
	})
	if err == nil && !started { // the Flight has returned the result of the earlier call, which had other arguments
		return output{}, errors.New("an earlier journalctl has just ended")
	}
	return out, err
}

func (w *Watch) readText(ctx context.Context, argv []string) (string, error) {
	out, err := w.run(ctx, argv, func(r io.Reader, out *output) error {
		text, err := io.ReadAll(io.LimitReader(r, lineLimit))
		out.text = strings.TrimSpace(string(text))
		return err
	})
	return out.text, err
}

// readEntries runs journalctl and returns the entries for which keep is true. It stops without an error at outputLimit or keptLimit.
func (w *Watch) readEntries(ctx context.Context, argv []string, keep func(journal.Entry) bool) (output, error) {
	return w.run(ctx, argv, func(r io.Reader, out *output) error {
		lines := bufio.NewReader(io.LimitReader(r, outputLimit))
		for len(out.entries) < keptLimit {
			line, err := readLine(lines)
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil {
				return err
			}

			e, ok := journal.ParseLine(line)
			if !ok {
				continue
			}
			out.cursor = e.Cursor
			out.latest = max(out.latest, e.Uptime)
			if keep(e) {
				out.entries = append(out.entries, e)
			}
		}
		return nil
	})
}

// readLine returns the next line, which is valid only until the next call. For a line longer than lineLimit, it returns an empty line.
func readLine(r *bufio.Reader) ([]byte, error) {
	var long []byte
	for {
		part, err := r.ReadSlice('\n')
		if long == nil && err == nil {
			return part, nil
		}
		if len(long) <= lineLimit {
			long = append(long, part...)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull): // the line continues
		case len(long) > lineLimit:
			return nil, err
		default:
			return long, err
		}
	}
}
