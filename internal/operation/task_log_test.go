package operation

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// longLog is a node whose tasks have a log of some lines. It counts the lines that it was asked for.
type longLog struct {
	nodes.Set
	lines, sent int
	suffix      string // of each line
}

func (l *longLog) API(string) pve.API { return l }

func (l *longLog) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	_, query, _ := strings.Cut(path, "?")
	q, err := url.ParseQuery(query)
	if err != nil {
		return err
	}
	start, err := strconv.Atoi(q.Get("start"))
	if err != nil {
		return err
	}
	limit, err := strconv.Atoi(q.Get("limit"))
	if err != nil {
		return err
	}
	rows := []pve.Settings{}
	for n := start; n < min(start+limit, l.lines); n++ {
		rows = append(rows, pve.Settings{"t": fmt.Sprint("line ", n+1, l.suffix)})
		l.sent++
	}
	text, err := json.Marshal(rows)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

func TestLogReaderReadsEachLineOnce(t *testing.T) {
	node := &longLog{lines: 12_345}
	log := Tasks{Nodes: node}.Log("UPID:pve1:1:", 2)
	for _, want := range [][]string{{"line 12344", "line 12345"}, {"line 12345", "line 12346"}, {"line 12345", "line 12346"}} {
		if have, err := log.Read(t.Context()); err != nil || !slices.Equal(have, want) {
			t.Errorf("%q, %v; want %q", have, err, want)
		}
		node.lines = 12_346
	}
	if node.sent != 12_346 {
		t.Errorf("%d lines were sent", node.sent)
	}
}

func TestAFailedTaskShowsNoKeyOfCeph(t *testing.T) {
	key := "AQ" + strings.Repeat("k", 36) + "=="
	e := Tasks{Nodes: &longLog{lines: 1, suffix: " --add-key " + key}}.Failure(t.Context(), "UPID:pve1:1:", "exit code 1")
	if text := fmt.Sprint(e, e.Log); strings.Contains(text, key) || !strings.Contains(text, "--add-key") {
		t.Error(text)
	}
}
