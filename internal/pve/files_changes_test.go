package pve

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/fstest"
	"time"
)

func TestEachChangeAndFailureOfAnHAFileComesThrough(t *testing.T) {
	const missing = "missing"
	texts := map[string][]string{ // the valid ones of a file have the same size and time
		".members": {`{"nodename":"pve1"}`, `{"nodename":"pve1"}`, `{"nodename":"pve2"}`, "{", "", missing},
		"ha/manager_status": {
			`{"service_status":{"vm:1":{"state":"error"}}}`, `{"service_status":{"vm:2":{"state":"fence"}}}`, "{", "null", "", missing,
		},
		"ha/resources.cfg":      {"vm: 1\n\tstate started\n", "vm: 1\n\tstate stopped\n", "", missing},
		"nodes/pve1/lrm_status": {`{"timestamp":1}`, `{"timestamp":2}`, "{", "", missing},
	}
	names := slices.Sorted(maps.Keys(texts))
	files := fstest.MapFS{}
	now := func() time.Time { return time.Unix(9, 0) }
	read := HAFromFiles(files, now)
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		name := names[random.IntN(len(names))]
		text := texts[name][random.IntN(len(texts[name]))]
		files[name] = &fstest.MapFile{Data: []byte(text)}
		if text == missing {
			delete(files, name)
		}
		if got, want := fmt.Sprint(read(t.Context())), fmt.Sprint(HAFromFiles(files, now)(t.Context())); got != want {
			t.Fatalf("after %s became %q: got %s, want %s", name, text, got, want)
		}
	}
}

func TestGuestFilesAreReadIfTheyMayHaveChanged(t *testing.T) {
	files := fstest.MapFS{".members": {Data: []byte(`{"nodename":"pve1"}`)}}
	read := fromFiles(DefaultFilesRoot, files, new(GuestFiles).Read)
	tooLarge := string(make([]byte, maxFileBytes+1))
	for _, step := range []struct{ name, version, config, want string }{
		{"first read", `{"starttime":1,"vmlist":1}`, "onboot: 1", "map[vm:100:true]"},
		{"no read with the same version", `{"starttime":1,"vmlist":1,"clinfo":2}`, tooLarge, "map[vm:100:true]"},
		{"change", `{"starttime":1,"vmlist":2}`, "onboot: 0", "map[vm:100:false]"},
		{"restart of pmxcfs", `{"starttime":2,"vmlist":2}`, "onboot: 1", "map[vm:100:true]"},
		{"no version", `{}`, "onboot: 0", "map[vm:100:false]"},
		{"still no version", `{}`, "onboot: 1", "map[vm:100:true]"},
		{"failure", `{"starttime":2,"vmlist":3}`, tooLarge, "map[]"},
		{"after the failure", `{"starttime":2,"vmlist":3}`, "onboot: 0", "map[vm:100:false]"},
	} {
		files[".version"] = &fstest.MapFile{Data: []byte(step.version)}
		files["nodes/pve1/qemu-server/100.conf"] = &fstest.MapFile{Data: []byte(step.config)}
		if got, err := read(); fmt.Sprint(got) != step.want || (err != nil) != (got == nil) {
			t.Errorf("%s: got %v, %v; want %s", step.name, got, err, step.want)
		}
	}
	clear(files)
	if got, err := read(); got != nil || !IsKind(err, NotMounted) {
		t.Errorf("without pmxcfs: %v, %v", got, err)
	}
}

// pmxcfs numbers the guests from 1 at each start. So .vmlist can be the same as before, although another node has changed a guest.
func TestTheForecastReadsAllGuestsAfterARestartOfPmxcfs(t *testing.T) {
	files := fstest.MapFS{".vmlist": {Data: []byte(`{"version":2,"ids":{"100":{"node":"pve2","type":"qemu","version":2}}}`)}}
	var cache FailoverFiles
	var last uint64
	for _, step := range []struct {
		name, version, storage, want string
		newStamp                     bool
	}{
		{"first read", `{"starttime":1,"vmlist":2}`, "ceph", "ceph", true},
		{"no read while pmxcfs runs", `{"starttime":1,"vmlist":2,"clinfo":7}`, "unread", "ceph", false},
		{"restart", `{"starttime":2,"vmlist":2}`, "local", "local", true},
	} {
		files[".version"] = &fstest.MapFile{Data: []byte(step.version)}
		files["nodes/pve2/qemu-server/100.conf"] = &fstest.MapFile{Data: []byte("scsi0: " + step.storage + ":vm-100-disk-0\n")}
		stamp, err := ReadFailoverStamp(files)
		if err != nil || (stamp != last) != step.newStamp {
			t.Errorf("%s: the stamp was %d and is %d, %v", step.name, last, stamp, err)
		}
		last = stamp
		config, err := cache.Read(files)
		if got := config.DisksOn[GuestID{KindVM, 100}]; err != nil || !slices.Equal(got, []string{step.want}) {
			t.Errorf("%s: the disk is on %v, %v; want %s", step.name, got, err, step.want)
		}
	}
}
