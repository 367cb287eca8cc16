package stack

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// readConfig returns the configuration of a service. One that is not installed yet has its first.
func (s *Stack) readConfig(svc service) ([]byte, error) {
	if (svc.owner == ours || s.settings.Remove) && !s.m.Exists(svc.config) {
		return s.firstConfig(svc), nil
	}
	return yamledit.ReadFile(s.m.Path(svc.config), nil)
}

// planEdit returns the change from the old configuration of a service to text, if they differ. what says what the edit does. notes follow
// the change.
func (s *Stack) planEdit(ctx context.Context, svc service, old, text []byte, what string, notes []string) ([]engine.Change, error) {
	if bytes.Equal(old, text) || s.settings.Remove && !s.m.Exists(svc.config) {
		return nil, nil
	}
	if !s.settings.Remove {
		if err := s.checkWithTool(ctx, svc, text, checkConfigArgs(svc)...); err != nil {
			return nil, fmt.Errorf("%s would not be valid, so nothing was changed: %w", svc.config, err)
		}
	}

	c := machine.Change(svc.config, "edit "+svc.config+": "+what, func(context.Context) error {
		err := s.updateJournal(func(j *journal) {
			if sum := checksum(yamledit.Blocks(text)); yamledit.HasBlocks(text) && !slices.Contains(j.BlockSums, sum) {
				j.BlockSums = append(j.BlockSums, sum)
			}
		})
		if err := errors.Join(err, s.m.Mark(svc.unit)); err != nil {
			return err
		}
		return s.edit(svc.config, text)
	})
	if svc.owner == ours {
		return []engine.Change{c}, nil
	}

	if !s.isLast() {
		c.Text += "; keep a copy beside it"
	}
	var err error
	c.Impacts, err = s.differences(ctx, old, text)
	changes := []engine.Change{c}
	for _, note := range notes {
		changes = append(changes, machine.Note(svc.config, note))
	}
	return changes, err
}

// edit gives a file that the user may have written a new text, and keeps a copy.
func (s *Stack) edit(file string, text []byte) error {
	s.m.RemoveLeftovers(path.Dir(file))
	_, err := yamledit.WriteFile(s.m.Path(file), text)
	return err
}

func checkConfigArgs(svc service) []string {
	if svc.tool == "amtool" {
		return []string{"check-config"}
	}
	return []string{"check", "config", "--syntax-only"} // the files that it names are written later
}

// checkWithTool runs the tool of a service on a text. The tool is not installed yet for a new service of ours, and may be missing for the
// user's.
func (s *Stack) checkWithTool(ctx context.Context, svc service, text []byte, args ...string) error {
	tool := path.Join(path.Dir(svc.binary), svc.tool)
	if !s.m.Exists(tool) {
		s.m.Log.Debug("not checking a file, because the tool is missing", "tool", tool)
		return nil
	}

	return withTemporaryFiles([][]byte{text}, func(files []string) error {
		out, err := s.m.Run(ctx, slices.Concat([]string{tool}, args, files)...)
		if err == nil {
			return nil
		}
		report := strings.Join(strings.Fields(out+" "+err.Error()), " ")
		return errors.New(strings.ReplaceAll(report, files[0], "FILE"))
	})
}

// withTemporaryFiles calls use with the paths of files that only this user can read.
func withTemporaryFiles(texts [][]byte, use func(files []string) error) error {
	dir, err := os.MkdirTemp("", "quorate-connect-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	var files []string
	for i, text := range texts {
		files = append(files, filepath.Join(dir, fmt.Sprintf("%d.yml", i)))
		if err := os.WriteFile(files[i], text, 0o600); err != nil {
			return err
		}
	}
	return use(files)
}

var (
	// secretKey matches a key whose value can be a secret.
	secretKey = regexp.MustCompile(`\w*(password|secret|credentials|token|url|key|username|_headers?)["']?:\s`)
	// margin matches the indentation of a line, also in a difference, and in a job that is commented out.
	margin = regexp.MustCompile(`^[-+]?(# replaced by quorate:)? *`)
)

// withoutSecrets hides all from the first secret value of a line to its end, and the lines in which that value continues.
func withoutSecrets(text string) string {
	var shown strings.Builder
	keyColumn := math.MaxInt
	for line := range strings.Lines(text) {
		if isContinued := len(margin.FindString(line)) > keyColumn; isContinued {
			continue
		}

		keyColumn = math.MaxInt
		if key := secretKey.FindStringIndex(line); key != nil {
			keyColumn = key[0]
			line = line[:key[1]-1] + " ***\n"
		}
		shown.WriteString(line)
	}
	return shown.String()
}

// differences returns the changed lines of a file, for a plan.
func (s *Stack) differences(ctx context.Context, old, text []byte) (lines []engine.Impact, err error) {
	err = withTemporaryFiles([][]byte{old, text}, func(files []string) error {
		// Each part names the last line above it that begins with a key. diff exits with 1, because the files differ.
		out, err := s.m.Run(ctx, slices.Concat([]string{"diff", "--unified=0", "--show-function-line=^[a-z_]*:"}, files)...)
		_, parts, found := strings.Cut(out, "\n@@")
		if !found {
			return err
		}
		for line := range strings.Lines(withoutSecrets("@@" + parts)) {
			lines = append(lines, engine.Impact{Text: strings.TrimRight(line, "\r\n")})
		}
		return nil
	})
	return lines, err
}

// removeBackups removes the copies of a configuration that equal it, and those that runs have made of their own results.
func (s *Stack) removeBackups(svc service) error {
	if svc.owner == elsewhere {
		return nil
	}
	j, journalErr := readJournal(s.m)
	current, err := s.m.Read(svc.config)
	if err := errors.Join(journalErr, err); err != nil {
		return err
	}

	return yamledit.RemoveBackups(s.m.Path(svc.config), func(text []byte) bool {
		return bytes.Equal(text, current) || slices.Contains(j.BlockSums, checksum(yamledit.Blocks(text)))
	})
}

// restartMark is the mark of a unit that needs a restart instead of a reload.
func restartMark(unit string) string { return unit + "-restart" }

// planLoad returns the change that makes a service read its files. text is its configuration, and isChanged says that earlier changes of
// the plan write one of these files.
func (s *Stack) planLoad(ctx context.Context, svc service, text []byte, isChanged, needsRestart bool) ([]engine.Change, error) {
	state, err := s.m.Unit(ctx, svc.unit)
	if err != nil {
		return nil, err
	}
	needsRestart = needsRestart || s.m.IsMarked(restartMark(svc.unit))
	isChanged = isChanged || needsRestart || s.m.IsMarked(svc.unit)

	var what string
	var commands [][]string
	var notes []engine.Change
	switch isUnused := svc.owner == ours && s.isLast() && s.isFirstConfig(svc, text); {
	case isUnused && (state.Active || state.Enabled):
		what = "stop and disable "
		commands = [][]string{{"systemctl", "disable", svc.unit}, {"systemctl", "stop", svc.unit}}
		notes = append(notes, machine.Note(svc.unit, "the package stays; `apt purge "+svc.unit+"` removes it with its data"))
		if svc.hasOurLogin() {
			notes = append(notes, machine.Note(webConfigFile, "after purging both packages, delete "+webConfigFile+" and "+pager.ConnectPasswordFile))
		}
	case svc.owner == ours && !s.settings.Remove && (needsRestart || !state.Active || !state.Enabled):
		// apt starts a new service, and leaves it marked for a restart. The run then shows the same words as its plan.
		what = "enable and start "
		commands = [][]string{{"systemctl", "enable", svc.unit}, {"systemctl", "restart", svc.unit}}
	case !isChanged:
		return nil, nil
	case !state.Active:
		what = "skip the reload of the stopped "
	case needsRestart:
		what = "restart "
		commands = [][]string{{"systemctl", "restart", svc.unit}}
	default:
		what = "reload "
		commands = reloadCommands(svc)
	}
	if svc.unit == grafanaUnit { // for its drop-in
		commands = slices.Insert(commands, 0, []string{"systemctl", "daemon-reload"})
	}
	return append([]engine.Change{s.loadChange(svc, what, commands)}, notes...), nil
}

// reloadCommands sends the signal itself, because a unit that the user has written may have no ExecReload.
func reloadCommands(svc service) [][]string {
	return [][]string{{"systemctl", "kill", "--signal=HUP", "--kill-who=main", svc.unit}}
}

// loadChange returns the change that runs the commands, and then removes the marks of the service.
func (s *Stack) loadChange(svc service, what string, commands [][]string) engine.Change {
	return machine.Change("unit/"+svc.unit, what+svc.unit, func(ctx context.Context) error {
		for _, argv := range commands {
			if _, err := s.m.Run(ctx, argv...); err != nil {
				return fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, svc.unit)
			}
		}
		return errors.Join(s.m.Unmark(svc.unit), s.m.Unmark(restartMark(svc.unit)))
	})
}
