package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

func newSetupCommand(app *kingpin.Application) subcommand {
	c := app.Command("setup", "Install or upgrade the exporter on all nodes. Also upgrades the pager, if there is one. Shows the changes first and asks. On a node of the cluster, no flags are needed.")
	f := newSetupFlags(c, newLivingFlags(c, "text", "json", "jsonl"))
	f.addApplyFlags(c)
	undo := c.Flag("undo", "Remove what setup and pager install have installed, from every node that answers.").Bool()
	rotate := c.Flag("rotate-token", rotateHelp).Bool()
	var secureGiven bool
	secured := c.Flag("secure", "Turn on TLS and a login for the status page and the metrics of all nodes. Later runs keep them. --no-secure turns them off.").IsSetByUser(&secureGiven).Bool()
	deb := c.Flag("package", "Install this Debian package of quorate on the nodes. The default is the program that runs.").PlaceHolder("FILE").String()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if !withCgo && *deb == "" && !*undo {
			return exitSyntax, errors.New("this program was built without cgo, so it could not read corosync and Ceph on the nodes: download the Debian package of quorate, and add --package=FILE")
		}
		if secureGiven && (*f.nodes != "" || *undo) {
			return exitSyntax, errors.New("--secure and --no-secure change all nodes: use them without --nodes and --undo")
		}
		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			if *undo {
				s.Next = "`quorate setup" + f.where() + "` installs the exporters again"
				s.Spec.Spec.Monitoring, s.Undo = provision.Exporters(s.TokenFile(), true), steps.Undo
				return s.Apply(ctx, nil)
			}
			if err := s.PrepareSetup(ctx, *deb); err != nil {
				return exitUnreachable, err
			}
			s.RotateToken = *rotate
			if secureGiven {
				s.Secure = secured
			}
			s.Next = afterSetup(s.Spec, f.where())
			if len(s.Spec.Spec.Monitoring.Pager.Nodes) > 0 {
				s.Next = "`quorate pager test" + f.where() + "` sends a test alert"
			}
			on, err := s.IsSecure(ctx)
			if err != nil {
				return exitUnreachable, err
			}
			if on {
				s.Next = strings.Replace(s.Next, "http://", "https://", 1) +
					fmt.Sprintf(". The status page needs the user %s and the password in %s", secure.User, secure.PasswordFile)
			}
			code, err := s.Apply(ctx, nil)
			if err == nil && len(s.Spec.Spec.Nodes) > 1 && s.Format == provision.FormatText {
				sayRisks(ctx, stdout, s, f.where())
			}
			return code, err
		})
	}}
}
