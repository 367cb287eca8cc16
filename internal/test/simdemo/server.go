package simdemo

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/chaos"
	"github.com/quorate/quorate/internal/wait"
)

// LostFor is the time for which pve3 has been off at the start. The message is sent by then, and HA has not restarted the guests yet.
const LostFor = time.Minute

// Settings describe a demo.
type Settings struct {
	Nodes   int
	Port    int  // the page of node N gets Port+N; 0 for any free ports
	Healthy bool // do not begin with a lost node
	Owner   int  // the process with which the demo ends; 0 for none
}

type server struct {
	endsAt    time.Time
	addresses Addresses
	port      int               // as in Settings
	links     *strings.Replacer // from the simulated network to loopback

	mu      sync.Mutex
	cluster *chaos.Demo
	failure error // that has ended the simulation
}

var errOver = errors.New("the demo has reached its time limit: start it again with `make demo`")

// Serve runs a demo in a directory that Start has made. It returns when ctx or the owner ends, after Remove, and after chaos.DemoLasts.
func Serve(ctx context.Context, dir Dir, settings Settings) error {
	lock, err := dir.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	s := &server{endsAt: time.Now().Round(0).Add(chaos.DemoLasts)} // the time in which a laptop sleeps counts
	if s.cluster, err = newCluster(ctx, settings); err != nil {
		return err
	}
	var all endpoints
	defer all.close()
	if err := s.listenForPages(&all, settings.Port); err != nil {
		return err
	}
	socket, err := net.Listen("unix", dir.socket())
	if err != nil {
		return err
	}
	all.add(socket, s.control())
	all.serve()
	for isWanted(dir, settings.Owner) && wait.Sleep(ctx, time.Second/2) == nil {
		err := s.withCluster(ctx, func(context.Context) error { return nil })
		if errors.Is(err, errOver) {
			break
		}
		if err != nil {
			return err
		}
	}
	all.close()
	return dir.remove()
}

// newCluster plays the past of the demo.
func newCluster(ctx context.Context, settings Settings) (*chaos.Demo, error) {
	cluster, err := chaos.NewDemo(ctx, settings.Nodes, time.Now().Add(-LostFor))
	if err != nil {
		return nil, err
	}
	if err := cluster.Advance(ctx, time.Now().Add(-LostFor)); err != nil { // a large cluster has taken a while
		return nil, err
	}
	if !settings.Healthy {
		if err := cluster.Inject("node-down", "3"); err != nil {
			return nil, err
		}
	}
	return cluster, cluster.Advance(ctx, time.Now())
}

func isWanted(dir Dir, owner int) bool {
	if _, err := os.Stat(dir.socket()); errors.Is(err, fs.ErrNotExist) {
		return false
	}
	return owner == 0 || !errors.Is(syscall.Kill(owner, 0), syscall.ESRCH)
}

// withCluster plays the cluster until now, and lets do use it. A client that leaves interrupts neither: a tick must be complete, and no
// collector may outlast the lock.
func (s *server) withCluster(ctx context.Context, do func(context.Context) error) error {
	ctx = context.WithoutCancel(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().After(s.endsAt) {
		return errOver
	}
	if s.failure == nil {
		s.failure = s.cluster.Advance(ctx, time.Now())
	}
	if s.failure != nil {
		return s.failure
	}
	return do(ctx)
}

// endpoints are HTTP servers that start and end together.
type endpoints struct {
	listeners []net.Listener
	servers   []*http.Server
	running   sync.WaitGroup
}

func (e *endpoints) add(l net.Listener, h http.Handler) {
	e.listeners = append(e.listeners, l)
	e.servers = append(e.servers, &http.Server{Handler: h, ReadTimeout: 10 * time.Second, WriteTimeout: callLimit})
}

func (e *endpoints) serve() {
	for i, s := range e.servers {
		e.running.Go(func() { _ = s.Serve(e.listeners[i]) }) // until close
	}
}

// close can be repeated.
func (e *endpoints) close() {
	for i, s := range e.servers {
		_ = s.Close() // the error is that it is closed already
		_ = e.listeners[i].Close()
	}
	e.running.Wait()
}
