package simdemo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"
)

// callLimit is the time for one command. After a laptop has slept, the demo first plays the time that it has missed.
const callLimit = 2 * time.Minute

var errNoDemo = errors.New("no simulated demo is running: start it with `make demo`")

// A Client sends commands to the demo in a directory.
type Client struct{ Dir Dir }

// State reads the addresses, the faults and the messages.
func (c Client) State(ctx context.Context) (State, error) {
	return call[State](ctx, c.Dir, "state", Request{})
}

// Do carries out an action.
func (c Client) Do(ctx context.Context, action Action, r Request) (Output, error) {
	return call[Output](ctx, c.Dir, string(action), r)
}

func call[T State | Output](ctx context.Context, dir Dir, path string, r Request) (answer T, err error) {
	response, err := post(ctx, dir, path, r)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		if log, _ := os.Stat(dir.log()); log != nil && log.Size() > 0 {
			return answer, fmt.Errorf("%w (%s has the error of the last one)", errNoDemo, dir.log())
		}
		return answer, errNoDemo
	}
	if err != nil {
		return answer, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return answer, err
	}
	if response.StatusCode != http.StatusOK {
		return answer, errors.New(strings.TrimSpace(string(body)))
	}
	err = json.Unmarshal(body, &answer)
	return answer, err
}

func post(ctx context.Context, dir Dir, path string, r Request) (*http.Response, error) {
	if err := dir.check(); err != nil {
		return nil, err
	}
	body, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://demo/"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", dir.socket())
	}
	client := http.Client{Timeout: callLimit, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	return client.Do(request)
}
