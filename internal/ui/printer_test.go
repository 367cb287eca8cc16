package ui

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestTemporaryLinesAreOnlyOnATerminal(t *testing.T) {
	events := []Event{
		{Event: EventStart, Step: "join", Text: "the other nodes join"},
		{Event: EventProgress, Step: "join", Node: "pve2", Seconds: 66.2, Text: "waiting for quorum...OK", Pct: 20},
		{Event: EventChange, Step: "join", Node: "pve3", Text: "pve3: member/pve3", Pct: 20},
		{Event: EventWarning, Step: "join", Node: "pve3", Text: "task ended with \"WARNINGS: 1\"", Log: []string{"WARN: old key"}, Pct: 20},
	}
	for _, tt := range []struct {
		name              string
		terminal, verbose bool
		want              string
	}{
		{"terminal", true, false, "\r\x1b[K[  0%] join: checking\r\x1b[K[ 20%] join pve2 1m6s: waiting for quorum...OK\r\x1b[K[ 20%] join pve3: member/pve3\n" +
			"[ 20%] join pve3: WARNING: task ended with \"WARNINGS: 1\"\n    WARN: old key\n"},
		{"file", false, false, "[ 20%] join pve3: member/pve3\n[ 20%] join pve3: WARNING: task ended with \"WARNINGS: 1\"\n    WARN: old key\n"},
		{"file, verbose", false, true, "[  0%] join: checking\n[ 20%] join pve2 1m6s: waiting for quorum...OK\n[ 20%] join pve3: member/pve3\n" +
			"[ 20%] join pve3: WARNING: task ended with \"WARNINGS: 1\"\n    WARN: old key\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var b bytes.Buffer
			p := &Printer{Out: &b, Terminal: tt.terminal, Percent: true, Verbose: tt.verbose}
			for _, e := range events {
				p.Print(e)
			}
			p.Close()
			if b.String() != tt.want {
				t.Errorf("got\n%q\nwant\n%q", b.String(), tt.want)
			}
		})
	}
}

func TestLastLineShowsTheTimeOfTheStep(t *testing.T) {
	for terminal, want := range map[bool]string{true: "\r\x1b[Kjoin pve2 1m6s: waiting for quorum\r\x1b[Kjoin pve2 1m16s: waiting for quorum\r\x1b[Kjoin pve2 1m46s: waiting for quorum",
		false: "join pve2 1m46s: waiting for quorum\n"} {
		var b strings.Builder
		p := &Printer{Out: &b, Terminal: terminal}
		p.lastLineAt = time.Now()
		p.Print(Event{Event: EventProgress, Step: "join", Node: "pve2", Seconds: 66, Text: "waiting for quorum"})
		p.refresh(p.lastEventAt.Add(10 * time.Second))
		p.refresh(p.lastEventAt.Add(40 * time.Second))
		if b.String() != want {
			t.Errorf("terminal %t: got %q, want %q", terminal, b.String(), want)
		}
	}
}

func TestPercentIsOptional(t *testing.T) {
	for percent, want := range map[bool]string{true: "[ 20%] join pve3: goes on\n", false: "join pve3: goes on\n"} {
		var b strings.Builder
		p := &Printer{Out: &b, Percent: percent}
		p.Print(Event{Event: EventChange, Step: "join", Node: "pve3", Text: "goes on", Pct: 20})
		if b.String() != want {
			t.Errorf("got %q, want %q", b.String(), want)
		}
	}
}
