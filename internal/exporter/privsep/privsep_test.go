package privsep

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source"
)

// kind is an error as the sources have them.
type kind string

func (k kind) Error() string  { return "it is " + string(k) }
func (k kind) Reason() string { return string(k) }

// halves returns a Client whose requests are handled by handlers.
func halves(t *testing.T, handlers map[Request]Handler) (*Client, <-chan error) {
	t.Helper()
	web, root, err := Pair()
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- Serve(t.Context(), root, handlers) }()
	a := NewClient(web)
	t.Cleanup(func() { _ = a.Close() })
	return a, served
}

func returns(v any, err error) Handler {
	return Handler{Read: func(context.Context) (any, error) { return v, err }, Status: func() source.Status { return source.Status{Name: "it"} }}
}

func TestResponsesHaveTheErrorAndTheStatus(t *testing.T) {
	a, _ := halves(t, map[Request]Handler{
		1: returns([]string{"a", ""}, nil),
		2: returns([]string{"half"}, kind("broken")),
		3: returns(nil, context.DeadlineExceeded),
		4: {Read: func(context.Context) (any, error) { panic("oops") }},
	})
	if v, s, err := Call[[]string](t.Context(), a, 1); err != nil || len(v) != 2 || v[0] != "a" || s.Name != "it" {
		t.Errorf("%q, %v, %v", v, s, err)
	}
	v, _, err := Call[[]string](t.Context(), a, 2)
	if len(v) != 1 || !errors.Is(err, kind("broken")) || errors.Is(err, kind("other")) || source.Reason(err) != "broken" || err.Error() != "it is broken" {
		t.Errorf("%q, %v", v, err)
	}
	if _, _, err := Call[string](t.Context(), a, 3); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v", err)
	}
	if _, _, err := Call[string](t.Context(), a, 4); err == nil || !strings.Contains(err.Error(), "oops") {
		t.Errorf("%v", err)
	}
}

func TestARequestThatHangsDoesNotBlockOthers(t *testing.T) {
	a, _ := halves(t, map[Request]Handler{
		1: {Read: func(ctx context.Context) (any, error) { <-ctx.Done(); return 0, ctx.Err() }},
		2: returns("quick", nil),
	})
	var all sync.WaitGroup
	for range maxRequests / 2 {
		all.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			if _, _, err := Call[int](ctx, a, 1); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%v", err)
			}
		})
		all.Go(func() {
			if v, _, err := Call[string](t.Context(), a, 2); v != "quick" || err != nil {
				t.Errorf("%q, %v", v, err)
			}
		})
	}
	all.Wait()
}

func TestALateResponseDoesNotDamageTheNextOnes(t *testing.T) {
	type value struct{ Times map[string]time.Time }
	web, root, err := Pair()
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	a := NewClient(web)
	defer a.Close()
	sent := response{value: value{map[string]time.Time{"a": time.Unix(7, 0)}}}
	responses := newSender(root)
	const nobodyWaits = 99
	if err := responses.send(nobodyWaits, sent); err != nil { // only this one describes the type
		t.Fatal(err)
	}
	var calls sync.WaitGroup
	defer calls.Wait()
	calls.Go(func() {
		if _, _, err := Call[int](t.Context(), a, 1); err == nil {
			t.Error("a value of another type is no error")
		}
		if v, _, err := Call[value](t.Context(), a, 1); err != nil || v.Times["a"].Unix() != 7 {
			t.Errorf("%v, %v", v, err)
		}
	})
	for id := range uint32(2) {
		_, err := io.ReadFull(root, make([]byte, requestSize))
		if err = errors.Join(err, responses.send(id+1, sent)); err != nil {
			t.Error(err)
		}
	}
}

func TestAValueThatCannotBeSentIsAnErrorEachTime(t *testing.T) {
	type guest struct{ Name string }
	a, _ := halves(t, map[Request]Handler{1: returns([]*guest{{"a"}, nil}, nil), 2: returns([]*guest{{"a"}}, nil)})
	for range 2 {
		if v, _, err := Call[[]*guest](t.Context(), a, 1); err == nil {
			t.Errorf("got %v and no error", v)
		}
		if v, _, err := Call[[]*guest](t.Context(), a, 2); err != nil || len(v) != 1 {
			t.Errorf("the next response: %v, %v", v, err)
		}
	}
}

func TestCallsThatGiveUpDoNotChangeOtherResponses(t *testing.T) {
	times := map[string][]time.Time{"a": {time.Unix(7, 0)}}
	a, _ := halves(t, map[Request]Handler{1: returns(times, nil), 2: returns([]byte("text"), kind("broken"))})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	var all sync.WaitGroup
	defer all.Wait()
	for range 4 {
		all.Go(func() {
			for range 100 {
				_, _, _ = Call[map[string][]time.Time](ended, a, 1)
				_, _, _ = Call[[]byte](ended, a, 2)
				if v, _, err := Call[map[string][]time.Time](t.Context(), a, 1); err != nil || len(v["a"]) != 1 {
					t.Errorf("%v, %v", v, err)
				}
			}
		})
	}
}

func TestAFileIsPassed(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	a, _ := halves(t, map[Request]Handler{
		1: {Read: func(context.Context) (any, error) { return r, nil }},
		2: {Read: func(context.Context) (any, error) { return (*os.File)(nil), kind("refused") }},
	})
	f, _, err := Call[*os.File](t.Context(), a, 1)
	if err != nil || f == nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := io.WriteString(w, "hello"); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 5)
	if _, err := io.ReadFull(f, b); err != nil || string(b) != "hello" {
		t.Errorf("%q, %v", b, err)
	}
	if f, _, err := Call[*os.File](t.Context(), a, 2); f != nil || !errors.Is(err, kind("refused")) {
		t.Errorf("%v, %v", f, err)
	}
}

func TestAnErrorOfAPassedFileNamesTheFileAndTheCause(t *testing.T) {
	path := filepath.Join(t.TempDir(), "faults.0")
	a, _ := halves(t, map[Request]Handler{
		1: {Read: func(context.Context) (any, error) { return os.OpenFile(path, os.O_RDONLY|os.O_CREATE, 0o600) }},
	})
	f, _, err := Call[*os.File](t.Context(), a, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	_, err = f.WriteAt([]byte("state"), 0)
	if want := "write " + path + ": bad file descriptor"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestAnUnknownRequestEndsTheConnection(t *testing.T) {
	a, served := halves(t, map[Request]Handler{1: returns("x", nil)})
	if _, _, err := Call[string](t.Context(), a, 77); err == nil {
		t.Error("answered")
	}
	if err := <-served; err == nil || !strings.Contains(err.Error(), "no request 77") {
		t.Errorf("%v", err)
	}
	select {
	case <-a.Gone():
	case <-time.After(10 * time.Second):
		t.Error("the other half does not notice")
	}
	if _, _, err := Call[string](t.Context(), a, 1); !errors.Is(err, errGone) {
		t.Errorf("%v", err)
	}
}

func TestTheRootProcessEndsWithTheOther(t *testing.T) {
	a, served := halves(t, map[Request]Handler{})
	_ = a.Close()
	if err := <-served; err != nil && !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
}

func TestARemoteReturnsItsLastValueOnlyOnRequest(t *testing.T) {
	hang := make(chan struct{}, 1)
	a, _ := halves(t, map[Request]Handler{1: {
		Read: func(ctx context.Context) (any, error) {
			select {
			case hang <- struct{}{}:
				return 42, nil
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		},
		Status: func() source.Status { return source.Status{Name: "it", Up: true} },
	}})
	r := NewRemote[int](a, "it", 1)
	if v, err := r.Read(t.Context()); v != 42 || err != nil || !r.Status().Up {
		t.Errorf("%d, %v, %v", v, err, r.Status())
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if v, err := r.Read(ctx); v != 0 || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("without a response: got %d, %v", v, err)
	}
	if v, err := r.ReadOrLast(ctx); v != 42 || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%d, %v", v, err)
	}
}

func TestAResponseCanBeLargerThanTheSocket(t *testing.T) {
	large := strings.Repeat("0123456", 1<<19)
	a, _ := halves(t, map[Request]Handler{1: {Read: func(context.Context) (any, error) { return large, nil }}})
	for range 2 {
		if got, _, err := Call[string](t.Context(), a, 1); got != large || err != nil {
			t.Fatalf("got %d of %d bytes, error %v", len(got), len(large), err)
		}
	}
}
