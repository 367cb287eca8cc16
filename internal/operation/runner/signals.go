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

// WatchInterrupts returns a context that ends at the first SIGINT or SIGTERM. At the second signal, it calls cancel. When ctx ends, it
// stops watching the signals, and leaves the returned context as it is.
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
			stop(nil) // for SIGTERM; after stop(errCtrlC), this second call has no effect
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

// UntilHangup returns a context that ends when parent ends, or when the terminal is closed. In the second case its cause is ErrHangup.
// SIGHUP is caught, so the process is not killed and the operation can clean up. If SIGHUP is ignored, as with nohup(1), UntilHangup
// returns parent.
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
		// Keep catching SIGHUP until parent ends. The shell sends a second one, which must not kill the process during its cleanup.
		<-parent.Done()
		signal.Stop(hangup)
	}()
	return ctx
}
