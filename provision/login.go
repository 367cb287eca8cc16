package provision

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/ui"
)

// passwordAttempts is the default of NumberOfPasswordPrompts in ssh_config(5).
const passwordAttempts = 3

// LogInToNode is ConnectNode, but logs in at once. If the node refuses a password that the user has typed, it asks again.
//
// Each attempt has its own connection, because the keys can have used all other attempts that the server allows in one.
func LogInToNode(ctx context.Context, host string, terminal *Terminal, redact *ui.Redactor, connection Connection) (*nodes.Fleet, error) {
	for attempt := 1; ; attempt++ {
		fleet, err := ConnectNode(ctx, host, terminal, redact, connection)
		if err != nil {
			return nil, err
		}
		if _, err = fleet.Shell(host).Run(ctx, nodes.Query("true")); err == nil {
			return fleet, nil
		}
		_ = fleet.Close() // never fails

		_, isRefused := errors.AsType[*nodes.LoginError](err)
		if !isRefused || !terminal.hasAsked(nodes.PasswordQuestion("root")) || attempt == passwordAttempts {
			return nil, err
		}
		terminal.forgetAnswers()
		fmt.Fprintln(terminal.Out, "The login was refused. Try again.")
	}
}
