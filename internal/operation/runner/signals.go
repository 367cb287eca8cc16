package runner

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
)

// errCtrlC is the cause with which SIGINT ends the context that WatchInterrupts returns.
var errCtrlC = errors.New("SIGINT")

// WatchInterrupts returns a context that ends at the first SIGINT or SIGTERM. At the second signal, it calls cancel. It watches
// the signals until ctx ends; the end of ctx does not end the returned context.
func WatchInterrupts(ctx context.Context, cancel context.CancelFunc) context.Context {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	first, stop := context.WithCancelCause(context.Background())

	go func() {
		defer signal.Stop(signals)
		select {
		case s := <-signals:
			if s == os.Interrupt {
				stop(errCtrlC)
			}
			stop(nil) // only the first cause counts
		case <-ctx.Done():
			return
		}

		select {
		case <-signals:
			cancel()
		case <-ctx.Done():
		}
	}()

	return first
}

// UntilHangup returns a context that ends with parent, or with the cause ErrHangup when the terminal is closed. SIGHUP then does
// not kill the process, so the operation can clean up. If SIGHUP is ignored, as with nohup(1), UntilHangup returns parent.
func UntilHangup(parent context.Context) context.Context {
	if signal.Ignored(syscall.SIGHUP) {
		return parent
	}

	ctx, cancel := context.WithCancelCause(parent)
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	go func() {
		select {
		case <-hangup:
			cancel(ErrHangup)
		case <-ctx.Done():
		}
		<-parent.Done() // the shell sends a second SIGHUP, which must not kill the process during its cleanup
		signal.Stop(hangup)
	}()
	return ctx
}
