package watch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// failoverWorld is /etc/pve and the API of a cluster with two nodes, in which each guest is under HA and uses the bridge vmbr0.
type failoverWorld struct {
	files           fstest.MapFS
	opens, requests atomic.Int64
	bridges         atomic.Pointer[string] // answer of the API; nil: it fails
	watch           *FailoverWatch
}

func (w *failoverWorld) Open(name string) (fs.File, error) {
	w.opens.Add(1)
	return w.files.Open(name)
}

func (w *failoverWorld) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	w.requests.Add(1)
	answer := w.bridges.Load()
	switch {
	case answer == nil:
		return errors.New("no answer")
	case path == "/version":
		return json.Unmarshal([]byte(`{"version":"9.2.11"}`), out)
	case strings.HasSuffix(path, "/status"):
		return json.Unmarshal([]byte(`{"current-kernel":{"machine":"x86_64"}}`), out)
	case path == "/cluster/resources?type=node":
		return json.Unmarshal([]byte(`[{"type":"node","node":"pve1"},{"type":"node","node":"pve3","host-arch":"aarch64"}]`), out)
	}
	return json.Unmarshal([]byte(*answer), out)
}

func newFailoverWorld(t *testing.T, guests int) *failoverWorld {
	w := &failoverWorld{files: fstest.MapFS{}}
	var resources, list []string
	for vmid := 100; vmid < 100+guests; vmid++ {
		w.files[fmt.Sprintf("nodes/pve1/qemu-server/%d.conf", vmid)] = &fstest.MapFile{Data: []byte("cipassword: secret\nnet0: bridge=vmbr0\n")}
		resources = append(resources, fmt.Sprintf("vm: %d\n", vmid))
		list = append(list, fmt.Sprintf(`"%d":{"node":"pve1","type":"qemu","version":%[1]d}`, vmid))
	}
	w.files["ha/resources.cfg"] = &fstest.MapFile{Data: []byte(strings.Join(resources, "\n"))}
	w.files[".vmlist"] = &fstest.MapFile{Data: []byte(`{"ids":{` + strings.Join(list, ",") + `}}`)}
	w.bridges.Store(new(`[{"iface":"vmbr0","active":1}]`))
	online := pve.Bool{V: true}
	members := pve.Members{Node: "pve1", Quorate: true, Nodes: []pve.Member{{Name: "pve1", Online: online}, {Name: "pve2", Online: online}}}
	var files pve.FailoverFiles
	w.watch = NewFailoverWatch(FailoverSources{
		Members: func(context.Context) (pve.Members, error) { return members, nil },
		Stamp:   func(context.Context) (uint64, error) { return pve.ReadFailoverStamp(w) },
		Config:  func(context.Context) (pve.FailoverConfig, error) { return files.Read(w) },
		Local:   func(context.Context) (map[string]bool, error) { return nil, nil },
		API:     w,
		Now:     time.Now,
		Log:     source.NewChangeLog(slog.New(slog.DiscardHandler), "", ""),
	})
	go w.watch.Run(t.Context())
	return w
}

func (w *failoverWorld) scrape(t *testing.T) *pve.Failover {
	t.Helper()
	f, err := w.watch.Failover(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
	return f
}

func TestAScrapeReadsNothingForEachGuest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFailoverWorld(t, 200)
		if f := w.scrape(t); len(f.Guests) != 200 || !f.Nodes["pve2"].Has["vmbr0"] || w.requests.Load() != 6 {
			t.Fatalf("the first scrape has %d guests and %+v, after %d requests", len(f.Guests), f.Nodes, w.requests.Load())
		}
		w.opens.Store(0)
		w.files["nodes/pve1/qemu-server/100.conf"].Data = []byte("net0: bridge=vmbr0\nscsi0: local:a\n")
		w.files[".vmlist"].Data = []byte(strings.Replace(string(w.files[".vmlist"].Data), `"version":100`, `"version":999`, 1))
		f := w.scrape(t)
		fixed := len(pve.FailoverFileNames()) + 2 // with .vmlist and .version; the stamp and the configuration read them
		if len(f.Guests[100].Needs) != 2 || int(w.opens.Load()) != 2*fixed+1 || w.requests.Load() != 6 {
			t.Errorf("after a change, the guest has %+v; %d files, %d requests", f.Guests[100], w.opens.Load(), w.requests.Load())
		}
	})
}

func TestTheArchitectureOfAnOfflineNodeIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := newFailoverWorld(t, 1).scrape(t).Nodes
		if nodes["pve2"].CPU.Architecture != pve.X86 || nodes["pve3"].CPU.Architecture != pve.ARM {
			t.Errorf("got %+v", nodes)
		}
	})
}

func TestOffersAreCurrentOrAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFailoverWorld(t, 1)
		w.scrape(t)
		after := func(d time.Duration) (known bool) {
			for range d / (15 * time.Second) {
				time.Sleep(15 * time.Second)
				_, known = w.scrape(t).Nodes["pve2"].Has["vmbr0"]
			}
			return known
		}
		working := w.bridges.Swap(nil)
		if after(5 * time.Minute) {
			t.Error("the API has failed for 5 minutes, and the bridge is still known")
		}
		w.bridges.Store(working)
		if !after(90 * time.Second) {
			t.Error("the API works again, and the bridge is still unknown")
		}
		w.bridges.Store(new("[]"))
		if after(5 * time.Minute) {
			t.Error("the token may not see bridges, and the bridge counts as missing")
		}
		delete(w.files, ".vmlist")
		if f, err := w.watch.Failover(t.Context()); f != nil || err == nil {
			t.Errorf("without pmxcfs: got %v, %v", f, err)
		}
	})
}

func TestASharedReadFromBeforeAChangeIsNotKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFailoverWorld(t, 2)
		read := w.watch.src.Config
		before, err := read(t.Context())
		w.files["ha/resources.cfg"].Data = []byte("vm: 100\n")
		w.watch.src.Config = func(context.Context) (pve.FailoverConfig, error) { return before, err }
		w.scrape(t)
		w.watch.src.Config = read
		if f := w.scrape(t); len(f.Resources) != 1 {
			t.Errorf("the next scrape has %d HA resources, want 1", len(f.Resources))
		}
		w.watch.src.Config = func(context.Context) (pve.FailoverConfig, error) { return before, errors.New("read without a change") }
		w.scrape(t)
	})
}
