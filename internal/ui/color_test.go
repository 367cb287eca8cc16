package ui

import "testing"

func TestAVerdictDoesNotColorTheStartOfALongerOne(t *testing.T) {
	got := Colored("good, but not all\ngood\n", []Highlight{{"good", Green}, {"good, but not all", Yellow}, {"", Red}})
	if want := "\x1b[1;33mgood, but not all\x1b[0m\n\x1b[1;32mgood\x1b[0m\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
