package privsep

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// The two processes, as named in the flag of Divide.
const (
	Root = "root"
	Web  = "web"
)

// Open returns which of the two processes this one is (Root or Web), and its socket. value is the value of the flag that Divide adds, such
// as "root:3". If it is empty, the program is not divided, and there is no socket.
func Open(value string) (half string, conn *net.UnixConn, err error) {
	if value == "" {
		return "", nil, nil
	}
	half, number, _ := strings.Cut(value, ":")
	fd, err := strconv.Atoi(number)
	isKnownHalf := half == Root || half == Web
	if err != nil || !isKnownHalf {
		return "", nil, fmt.Errorf("%q: this flag is for internal use only", value)
	}
	unix.CloseOnExec(fd)
	conn, err = connOf(os.NewFile(uintptr(fd), half))
	return half, conn, err
}

// Pair returns both ends of a connection, for a program that is not divided.
func Pair() (a, b *net.UnixConn, err error) {
	fa, fb, err := pair()
	if err != nil {
		return nil, nil, err
	}
	if a, err = connOf(fa); err != nil {
		_ = fb.Close()
		return nil, nil, err
	}
	b, err = connOf(fb)
	return a, b, err
}

func pair() (a, b *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create a socket pair: %w", err)
	}
	for _, fd := range fds {
		unix.CloseOnExec(fd)
	}
	return os.NewFile(uintptr(fds[0]), Web), os.NewFile(uintptr(fds[1]), Root), nil
}

func connOf(f *os.File) (*net.UnixConn, error) {
	defer f.Close()
	c, err := net.FileConn(f)
	if err != nil {
		return nil, fmt.Errorf("use the socket between the two processes: %w", err)
	}
	u, ok := c.(*net.UnixConn)
	if !ok {
		_ = c.Close()
		return nil, errors.New("the socket between the two processes is not a Unix socket")
	}
	return u, nil
}
