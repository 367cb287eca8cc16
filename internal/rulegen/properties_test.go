package rulegen

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestAnAlertNeedsAShortTextThatFits(t *testing.T) {
	for length, isValid := range map[int]bool{0: false, 1: true, maxShortLength: true, maxShortLength + 1: false} {
		short := strings.Repeat("ä", length)
		all, err := readProperties(sourceOf(example + "        short: " + short))
		switch {
		case isValid && (err != nil || all["Hot"].Short != short):
			t.Errorf("%d characters: %v, %v", length, all, err)
		case !isValid && !strings.Contains(fmt.Sprint(err), "example.yaml: Hot needs the key short"):
			t.Errorf("%d characters: the error is %v", length, err)
		}
	}
}

const objectLabelsCode = `// Code generated from alerts/source by "make rules". DO NOT EDIT.

// Package alertlabels says which labels of an alert identify its fault. It is generated, so that its readers need not parse the rules.
package alertlabels

// Object returns the labels that name the disk, pool or other object of an alert. "a|b" stands for a, or for b if a is empty.
func Object(alert string) []string {
	switch alert {
%s	}
	return nil
}

// About returns the labels that name the node and the guest of an alert: node, and id or vmid.
func About(alert string) []string {
	switch alert {
%s	}
	return nil
}
`

func TestObjectLabelsAreCurrent(t *testing.T) {
	const file = "../text/alertlabels/object.go"
	all, err := ReadProperties()
	if err != nil {
		t.Fatal(err)
	}

	var cases, about strings.Builder
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if labels := all[name].Object; len(labels) > 0 {
			fmt.Fprintf(&cases, "\tcase %q:\n\t\treturn %#v\n", name, labels)
		}
		if labels := all[name].About; len(labels) > 0 {
			fmt.Fprintf(&about, "\tcase %q:\n\t\treturn %#v\n", name, labels)
		}
	}
	want := fmt.Sprintf(objectLabelsCode, &cases, &about)

	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(file); string(have) != want {
		t.Errorf("%s is not what alerts/source says; run make rules; error: %v", file, err)
	}
}
