package runner

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/nodes"
)

// inputLimit is the time limit for sending Request.Input. It is long because the input can contain a Debian package.
const inputLimit = 5 * time.Minute

// inputFile returns the path of Request.Input. The input has secrets, so it is in /run, which is in memory and writable only by root.
func (d directory) inputFile() string { return "/run/quorate-operation-" + d.id + ".input" }

func (d directory) writeInput(ctx context.Context, input []byte) error {
	_, err := nodes.Run(ctx, nodes.WithTimeout(d.shell, inputLimit), nodes.WriteFile(d.inputFile(), "0600", input))
	return err
}

// takeInput reads the input and removes its file.
func (d directory) takeInput(ctx context.Context) ([]byte, error) {
	text, err := nodes.Read(ctx, nodes.WithTimeout(d.shell, commandLimit), d.inputFile())
	if err != nil {
		return nil, err
	}
	_, err = run(ctx, d.shell, nodes.RemoveFile(d.inputFile()))
	return []byte(text), err
}
