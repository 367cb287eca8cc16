package privsep

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/secure"
)

const nobody = 65534 // the ID of the user nobody on every Linux

const self = "/proc/self/exe" // works even if an upgrade has replaced the program's file

// Needed reports whether this process runs as root, and so should be divided.
func Needed() bool { return os.Geteuid() == 0 }

// Divide starts the root process, and replaces this process by the one without rights. Both run this program with the same arguments, plus
// the command-line flag named by the argument flag. Each process passes the value of that flag to Open. Divide only returns if it fails.
// The file keep stays open in the process without rights. It can be nil.
func Divide(flag string, expand Expander, keep *os.File) error {
	web, root, err := pair()
	if err != nil {
		return err
	}
	helper := exec.Command(self)
	helper.Args = append(slices.Clone(os.Args), flag+"="+Root+":3") // 3 is the file descriptor of the first of ExtraFiles
	helper.Stdout, helper.Stderr = os.Stdout, os.Stderr
	helper.ExtraFiles = []*os.File{root}
	if err := helper.Start(); err != nil {
		return fmt.Errorf("start the root process: %w", err)
	}
	_ = root.Close()

	err = execUnprivileged(web, keep, flag, expand) // returns only if it fails
	_ = web.Close()                                 // ends the root process
	_ = helper.Wait()
	return err
}

// execUnprivileged drops root's rights and executes this program again as the web process. It only returns if it fails.
func execUnprivileged(web, keep *os.File, flag string, expand Expander) error {
	runtime.LockOSThread() // no_new_privs is set per thread, so the same thread must call exec
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("set no_new_privs: %w", err)
	}

	for _, file := range []*os.File{web, keep} {
		if file == nil {
			continue
		}
		if _, err := unix.FcntlInt(file.Fd(), unix.F_SETFD, 0); err != nil { // clear close-on-exec, so that the file survives the exec
			return fmt.Errorf("keep %s open: %w", file.Name(), err)
		}
	}

	args := append(slices.Clone(os.Args), flag+"="+Web+":"+strconv.Itoa(int(web.Fd())))
	env, err := webEnvironment(args[1:], expand)
	if err != nil {
		return err
	}

	err = setIDs(secure.ExporterID)
	if errors.Is(err, syscall.EINVAL) {
		err = setIDs(nobody) // a container's user namespace usually does not map that ID
	}
	if err != nil {
		return fmt.Errorf("drop root privileges (give the exporter CAP_SETUID and CAP_SETGID, or run it as another user): %w", err)
	}

	err = syscall.Exec(self, args, env)
	return fmt.Errorf("start the unprivileged process (all users need permission to execute this program): %w", err)
}

// webEnvironment returns the environment for a web process with these arguments.
func webEnvironment(args []string, expand Expander) ([]string, error) {
	expanded, err := expand(args)
	if err != nil {
		return nil, err
	}

	if slices.Equal(expanded, args) {
		return os.Environ(), nil
	}
	return append(os.Environ(), argumentsVariable+"="+strings.Join(expanded, "\n")), nil
}

// setIDs changes the user and group to id, without other groups.
func setIDs(id int) error {
	if err := syscall.Setgroups(nil); err != nil {
		return err
	}
	if err := syscall.Setresgid(id, id, id); err != nil {
		return err
	}
	return syscall.Setresuid(id, id, id)
}
