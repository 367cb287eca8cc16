package engine

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

func TestSecretsDoNotReachEventsAndKeptFiles(t *testing.T) {
	r := &ui.Redactor{}
	r.Add("hunter2-long")
	r.Add("hunter2")
	dir, err := OpenRunDir(t.TempDir(), "c1", time.Unix(1700000000, 0), r)
	if err != nil {
		t.Fatal(err)
	}
	var screen, lines bytes.Buffer
	p := &ui.Printer{Out: r.Writer(&screen), Percent: true, Verbose: true}
	write := ui.JSONLines(r.Writer(&lines))
	for _, e := range []ui.Event{
		{Event: ui.EventChange, Step: "join", Node: "pve2", Text: "with hunter2-long"},
		{Event: ui.EventError, Step: "join", Text: "hunter2 refused", Log: []string{"password was hunter2"}},
		{Event: ui.EventProgress, Step: "join", Path: "x/hunter2", UPID: "UPID:hunter2"},
	} {
		dir.Record(e)
		p.Print(e)
		write(e)
	}
	if err := errors.Join(dir.Keep("conf", []byte("secret hunter2-long")), dir.Close()); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir.Path, "*"))
	if err != nil || len(files) != 2 {
		t.Fatalf("files %v, %v; want events and one kept", files, err)
	}
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(b), "hunter2") || !strings.Contains(string(b), "***") {
			t.Errorf("%s: %s", f, b)
		}
		if i, err := os.Stat(f); err != nil || i.Mode().Perm() != 0o600 {
			t.Errorf("%s: mode %v, %v", f, i.Mode(), err)
		}
	}
	if shown := screen.String() + lines.String(); strings.Contains(shown, "hunter2") || strings.Count(shown, "\n") != 7 {
		t.Errorf("output: %s", shown)
	}
}

func TestASecondRunIsRefusedWhileTheFirstIsActive(t *testing.T) {
	base, now := t.TempDir(), time.Unix(1700000000, 0)
	a, err := OpenRunDir(base, "c1", now, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := OpenRunDir(base, "c1", now, nil); !errors.Is(err, ErrLocked) {
		t.Errorf("error %v, want %v", err, ErrLocked)
	}
	b, err := OpenRunDir(base, "c2", now, nil)
	if err != nil {
		t.Fatalf("another cluster: %v", err)
	}
	if err := errors.Join(a.Close(), b.Close()); err != nil {
		t.Fatal(err)
	}
	c, err := OpenRunDir(base, "c1", now, nil)
	if err != nil {
		t.Fatalf("after the first has ended: %v", err)
	}
	if c.Path == a.Path {
		t.Error("two runs share a directory")
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}

func TestKeptFilesStayInTheRunDirectoryAndAreNotOverwritten(t *testing.T) {
	d, err := OpenRunDir(t.TempDir(), "c1", time.Unix(1700000000, 0), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.Keep("../../etc/passwd", []byte("first")), d.Keep("../../etc/passwd", []byte("second")), d.Close()); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(d.Path, "*passwd*"))
	if err != nil || len(files) != 2 {
		t.Fatalf("files %v, %v", files, err)
	}
	if b, err := os.ReadFile(files[0]); err != nil || string(b) != "first" {
		t.Errorf("the first copy holds %q, %v", b, err)
	}
}

func TestErrorHasNodeStepAndTaskOnce(t *testing.T) {
	err := stepError(Step{Name: "ceph-osds"}, &Change{Node: "pve1", Path: "osd/dev/sdb", Text: "create an OSD on /dev/sdb"},
		&operation.TaskError{Node: "pve1", UPID: "UPID:pve1:1:", Status: "disk is in use", Log: []string{"create OSD on /dev/sdb"}})
	var b strings.Builder
	(&ui.Printer{Out: &b}).Print(ui.Event{Event: ui.EventError, Step: err.Step, Node: err.Node, Text: err.Error(), Log: err.Log})
	want := "ceph-osds pve1: FAILED: create an OSD on /dev/sdb: the task ended with \"disk is in use\"; see `pvesh get /nodes/pve1/tasks/UPID:pve1:1:/log`\n    create OSD on /dev/sdb\n"
	if b.String() != want {
		t.Errorf("got  %q\nwant %q", b.String(), want)
	}
}
