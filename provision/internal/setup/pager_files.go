package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// A pagerUpdate is the difference between the wanted files of a pager and those on its node.
type pagerUpdate struct {
	files   []install.File    // all wanted files
	sums    map[string]string // of the installed files, by path
	writes  []nodes.Command   // one for each file that differs
	restart map[string]bool   // the units that read these files
}

func comparePagerFiles(o *op.Op, node string, files []install.File) (pagerUpdate, error) {
	var paths []string
	for _, f := range files {
		paths = append(paths, f.Path)
	}
	// An optional file that this configuration does not have is removed from the node.
	unwanted := slices.DeleteFunc(install.OptionalFiles(), func(path string) bool { return slices.Contains(paths, path) })
	sums, err := o.Sums(node, slices.Concat(paths, unwanted)...)
	if err != nil {
		return pagerUpdate{}, err
	}

	u := pagerUpdate{files: files, sums: sums, restart: map[string]bool{}}
	for _, f := range files {
		if sums[f.Path] != op.Sum(f.Data) {
			for _, unit := range f.Units() {
				u.restart[unit] = true
			}
			u.writes = append(u.writes, nodes.WriteFile(f.Path, f.Mode, f.Data))
		}
	}
	for _, path := range unwanted {
		if sums[path] != "" {
			u.writes = append(u.writes, nodes.RemoveFile(path))
		}
	}
	return u, nil
}

// commands returns the commands of the update. They first stop the services whose files they replace, and at last start those in running
// again. If the run is killed in between, the services stay stopped, and the next run starts them when all files are new.
func (u pagerUpdate) commands(running []string) (commands []nodes.Command) {
	for _, unit := range install.Units() {
		if _, installed := u.sums[unitFile(unit)]; installed && u.restart[unit] {
			commands = append(commands, nodes.Change("systemctl", "stop", unit))
		}
	}
	commands = append(commands, u.writes...)
	for _, unit := range running {
		commands = append(commands, nodes.StartService(unit)...)
	}
	return commands
}

// planFiles plans one change for all files that differ. It also restarts the services in running, so that a run that is interrupted
// between two changes leaves no pager stopped. Its note names each recipient that the pager loses.
func (s *pagerStep) planFiles(o *op.Op, node string, c install.Config, u pagerUpdate, running []string) (engine.Change, error) {
	removals, err := addressRemovals(o, node, c)
	if err != nil {
		return engine.Change{}, err
	}

	write := func(o *op.Op) error {
		if err := checkPagerFiles(o, node, c, u.files); err != nil {
			return err
		}
		if len(running) > 0 {
			select {
			case s.restarting <- struct{}{}:
				defer func() { <-s.restarting }()
			case <-o.Ctx.Done():
				return o.Ctx.Err()
			}
		}
		return o.Run(node, u.commands(running)...)
	}

	change := engine.Change{
		Node: node, Text: describePagerWrites(len(u.writes), running), Note: strings.Join(removals, "; "),
		Path: "files" + pager.Dir, To: fmt.Sprintf("%d of %d files", len(u.writes), len(u.files)), Action: engine.Create,
		Do: o.Do(write),
	}
	if len(u.sums) > 0 {
		change.Action = engine.Update
	}
	// For a new pager, To is just the number of files that this version of quorate has. A plan that another version has saved must stay
	// valid, even if its number differs.
	change.ToOfProgram = change.Action == engine.Create
	return change, nil
}

func describePagerWrites(files int, restarted []string) string {
	text := "write 1 file of the pager"
	if files > 1 {
		text = fmt.Sprintf("write %d files of the pager, most of them in %s", files, pager.Dir)
	}
	if len(restarted) > 0 {
		text += ", and restart " + strings.Join(restarted, ", ")
	}
	return text
}
