package main

import (
	"context"
	"os"
	"path/filepath"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/lab"
)

func (p *program) shell(app *kingpin.Application) {
	c := app.Command("shell", "Open a shell on a node, with the program quorate in its PATH. Its directory is removed with the lab.")
	node := c.Arg("node", "Node id.").Default("1").Int()
	p.inLab(c, func(ctx context.Context, l *lab.Lab) error {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		cmd, err := l.Shell(ctx, *node, filepath.Join(filepath.Dir(self), "quorate"))
		if err != nil {
			return err
		}
		cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
		return cmd.Run()
	})
}
