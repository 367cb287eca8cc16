package opchaos

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
)

// A shell runs one command on a node.
type shell struct {
	*world
	a     *activity
	n     *node
	argv  []string
	stdin string
	unit  *unit // that runs the command; may be nil

	done   bool
	stdout string
	status exitStatus
}

// An exitStatus is the error of a command.
type exitStatus struct {
	code   int
	stderr string
}

func (e exitStatus) Error() string { return fmt.Sprintf("exit %d %s", e.code, e.stderr) }

// errUnknown is the error of a command that the model does not play.
var errUnknown = errors.New("command not found")

func (w *world) startCommand(n *node, c nodes.Command) *shell {
	s := &shell{world: w, n: n, argv: c.Argv, stdin: string(c.Stdin)}
	w.spawn(n, func(a *activity) {
		s.a = a
		if c.NeedsMount() {
			s.stdout, s.status = s.executeGuarded(c.Argv)
		} else {
			s.stdout, s.status = s.execute(c.Argv)
		}
		s.done = true
	})
	return s
}

// executeGuarded plays the script that checks whether pmxcfs is mounted. Commands for files take no time, so one check is enough.
func (s *shell) executeGuarded(argv []string) (stdout string, status exitStatus) {
	s.meetRestart()
	if !s.n.pmxcfs {
		return "", exitStatus{nodes.NotMountedCode, nodes.NotMountedText}
	}
	stdout, status = s.execute(argv)
	if status.code != 0 {
		status.stderr += nodes.MountedMark
	}
	return stdout, status
}

// detach runs a command as a unit of its own.
func (s *shell) detach(argv []string) {
	s.lastPID++
	u := &unit{name: fmt.Sprintf("run-%d.service", s.lastPID), state: active}
	s.n.units[u.name] = u
	u.main = s.spawn(s.n, func(a *activity) {
		(&shell{world: s.world, a: a, n: s.n, unit: u}).execute(argv)
		delete(s.n.units, u.name)
	})
}

// execute runs a command, and waits for it.
func (s *shell) execute(argv []string) (stdout string, status exitStatus) {
	stdout, err := s.dispatch(argv)
	switch {
	case errors.Is(err, errUnknown):
		s.violate(violation{check: "model", code: "unknown command", text: fmt.Sprintf("%q", argv)})
		return "", exitStatus{exitNotFound, err.Error()}
	case err != nil && !errors.As(err, &status):
		return stdout, exitStatus{1, argv[0] + ": " + err.Error() + "\n"}
	}
	return stdout, status
}

func (s *shell) dispatch(argv []string) (string, error) {
	for argv[0] == "env" || strings.Contains(argv[0], "=") {
		argv = argv[1:]
	}
	args := argv[1:]
	switch path.Base(argv[0]) {
	case "true", "sync", "logger", "vzdump":
		return "", nil
	case "sleep":
		seconds, err := strconv.Atoi(args[0])
		s.a.sleep(time.Duration(seconds) * time.Second)
		return "", err
	case "date":
		now := time.Now()
		return fmt.Sprintf("%d.%09d\n", now.Unix(), now.Nanosecond()), nil
	case "uname":
		return s.n.kernel + "\n", nil
	case "which":
		return s.fileTool("test", []string{program})
	case "timeout":
		return s.dispatch(args[1:])
	case "systemd-run":
		command := args[slices.Index(args, "--")+1:]
		s.detach(command)
		return "", nil
	case "unfreeze":
		return "", s.unfreeze(s.node(args[0]))
	case "flock":
		return s.withBackupLock(args)
	case "lxc-stop":
		return s.lxcStop(args)
	case "pvecm":
		return s.quorumStatus(args)
	case "corosync-cmapctl":
		return "", nil // the default settings
	case "corosync-cfgtool":
		return s.linkStatus(args)
	case "curl":
		return s.askExporter(args[len(args)-1])
	case "pvenode":
		return s.wakeOnLAN(args)
	case "bash", "sh":
		return s.script(args)
	case "quorate":
		return s.runProgram(args)
	case "systemctl":
		return s.systemctl(args)
	case "apt-get":
		return s.aptGet(args)
	case "dpkg":
		return s.dpkg(args)
	case "pvesh":
		return s.pvesh(args)
	case "qm", "pct":
		return s.guestTool(args)
	case "ha-manager":
		return s.haManager(args)
	case "ceph":
		return s.cephTool(args)
	}
	return s.fileTool(path.Base(argv[0]), args)
}

// operands are the arguments that are no options.
func operands(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
}

func (s *shell) fileTool(tool string, args []string) (string, error) {
	if len(args) == 0 {
		return "", errUnknown
	}
	last := args[len(args)-1]
	switch tool {
	case "cat":
		return s.cat(args)
	case "tail":
		text, err := s.readFile(s.n, last)
		from, _ := strconv.Atoi(args[1]) // -c +N
		return text[min(max(from-1, 0), len(text)):], err
	case "install":
		return "", s.writeFile(s.n, last, s.stdin)
	case "tee":
		old := ""
		if args[0] == "-a" {
			old, _ = s.readFile(s.n, last) // it need not exist
		}
		return s.stdin, s.writeFile(s.n, last, old+s.stdin)
	case "mv", "cp":
		from := args[len(args)-2]
		text, err := s.readFile(s.n, from)
		if err == nil {
			err = s.writeFile(s.n, last, text)
		}
		if err == nil && tool == "mv" {
			err = s.removeFile(s.n, from)
		}
		return "", err
	case "rm":
		return "", s.remove(args)
	case "test":
		if !s.exists(last) {
			return "", exitStatus{code: 1}
		}
		return "", nil
	case "mkdir":
		return "", s.makeDir(s.n, last)
	case "rmdir":
		return "", s.removeDir(s.n, last)
	case "touch":
		return "", s.touch(path.Clean(last), args[0] == "-d")
	case "ls":
		return s.list(last)
	case "find":
		return s.find(args)
	case "tar":
		return s.pack(operands(args))
	}
	return "", errUnknown
}

func (s *shell) cat(names []string) (string, error) {
	var text, stderr string
	for _, name := range names {
		content, err := s.readFile(s.n, name)
		if text += content; err != nil {
			stderr += fmt.Sprintf("cat: %s: %v\n", name, err)
		}
	}
	if stderr != "" {
		return text, exitStatus{1, stderr}
	}
	return text, nil
}

// below returns the names of the files in a directory and below it.
func (s *shell) below(dir string) (names []string) {
	files := s.n.files
	if isBelow(dir+"/", etcPVE) {
		files = s.filesOf(s.n)
	}
	for name := range files {
		if isBelow(name, dir) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (s *shell) exists(name string) bool {
	_, err := s.readFile(s.n, name)
	return err == nil || name == "/run/systemd/system" || s.below(name) != nil || s.hasDevice(name)
}

// hasDevice reports whether a name is the PCI device of a guest, which only its first node has.
func (s *shell) hasDevice(name string) bool {
	return isBelow(name, "/sys/bus/pci") && slices.ContainsFunc(s.guests, func(g *guest) bool { return g.passthrough && g.home == s.n.id })
}

func (s *shell) remove(args []string) (err error) {
	for _, operand := range operands(args) {
		for _, name := range append(s.below(operand), operand) {
			if e := s.removeFile(s.n, name); e != nil && !(errors.Is(e, errNoFile) && strings.Contains(args[0], "f") && args[0][0] == '-') {
				err = e
			}
		}
	}
	return err
}

func (s *shell) touch(name string, atTimeZero bool) error {
	switch {
	case path.Dir(name) != lockDir:
		text, _ := s.readFile(s.n, name) // it need not exist
		return s.writeFile(s.n, name, text)
	case atTimeZero:
		s.expireLock(s.n, name)
		return errDenied
	}
	return s.renewLock(s.n, name)
}

func (s *shell) list(dir string) (string, error) {
	if dir != "/boot" {
		return "", errUnknown
	}
	return "vmlinuz-" + strings.Join(s.n.kernels, "\nvmlinuz-") + "\n", nil
}

// find plays the search for an old lock. Other files are never old enough.
func (s *shell) find(args []string) (string, error) {
	i := slices.Index(args, "-mmin")
	if path.Dir(args[0]) != lockDir || i < 0 {
		if slices.Contains(args, "-mtime") {
			return "", nil
		}
		return "", errUnknown
	}
	l := s.cfs.locks[args[0]]
	if l == nil {
		return "", errNoFile
	}
	age, err := time.ParseDuration(args[i+1] + "m")
	if s.now-l.renewed > age {
		return args[0] + "\n", err
	}
	return "", err
}

// pack plays tar for files of /etc/pve.
func (s *shell) pack(names []string) (string, error) {
	files := s.configFiles()
	maps.Copy(files, s.filesOf(s.n))
	var b bytes.Buffer
	s.zipper.Reset(&b)
	archive := tar.NewWriter(s.zipper)
	for _, file := range slices.Sorted(maps.Keys(files)) {
		if !slices.ContainsFunc(names, func(name string) bool { return isBelow(file+"/", "/"+name) }) {
			continue
		}
		if err := archive.WriteHeader(&tar.Header{Name: file[1:], Size: int64(len(files[file]))}); err != nil {
			return "", err
		}
		if _, err := archive.Write([]byte(files[file])); err != nil {
			return "", err
		}
	}
	err := errors.Join(archive.Close(), s.zipper.Close())
	return b.String(), err
}
