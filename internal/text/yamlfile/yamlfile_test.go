package yamlfile

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestFlattenReplacesAliasesAndMergeKeys(t *testing.T) {
	docs, err := Documents([]byte("---\na: &a {x: 1, y: 2}\nb: {y: 3, <<: *a}\nc: {<<: [*a, {z: 4}]}\nd: [*a]\n---\n"))
	if err != nil || len(docs) != 1 {
		t.Fatalf("%d documents, %+v", len(docs), err)
	}
	flat, err := Flatten(docs[0])
	if err != nil {
		t.Fatalf("%+v", err)
	}
	text, merr := yaml.Marshal(flat)
	if want := "a: {x: 1, y: 2}\nb: {y: 3, x: 1}\nc: {x: 1, y: 2, z: 4}\nd: [{x: 1, y: 2}]\n"; merr != nil || string(text) != want {
		t.Errorf("%v\ngot:\n%s\nwant:\n%s", merr, text, want)
	}
}

func TestErrorsHaveALine(t *testing.T) {
	for _, tt := range []struct {
		name, text, want string
		line             int
	}{
		{"a tab", "a:\n\tb: 1\n", "the line begins with a tab: use spaces", 2},
		{"a non-breaking space", "a: 1\nb:\u00a01\nc: 2\n", "non-breaking", 2},
		{"Markdown around it", "```yaml\na: 1\n```\n", "belongs to Markdown", 1},
		{"a comma after a list", "a:\n  b: 1\n  c: [x, y],\n  d: 2\n", "has text after the closing bracket", 3},
		{"a comma after an entry", "a:\n  - x\n  - {b: [y]}, # z\n  - x\n", "has text after the closing bracket", 3},
		{"brackets over two lines are no typo", "a: {b: [x],\n  c: [y],\n  d: 1}\ne: f: g\n", "mapping values are not allowed", 4},
		{"an unknown anchor", "a: 1\nb: *c\n", "unknown anchor 'c' referenced", 2},
		{"deep nesting", strings.Repeat("[", 1000), "nested too deeply", 1},
		{"an alias in itself", "a: 1\nb: &b [*b]\n", "after all aliases are replaced", 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			docs, err := Documents([]byte(tt.text))
			if err == nil {
				_, err = Flatten(docs[0])
			}
			if err == nil || err.Line != tt.line || !strings.Contains(err.Text, tt.want) {
				t.Errorf("got %+v, want %q in line %d", err, tt.want, tt.line)
			}
		})
	}
}

func TestValuesInStraightQuotesAreReadAsByTheLibrary(t *testing.T) {
	pieces := []string{"a", " ", "ü", "😀", "#", ": ", "“", "\u200b", "\u00ad", "\u00a0", "\u200d", "\ufe0f", "\u2028 ", "\n ", `\"`, "''"}
	random := rand.New(rand.NewPCG(5, 6))
	for range 1000 {
		var values []string
		for _, quote := range []string{`"`, "'", `"`} {
			value := ""
			for range random.IntN(6) {
				value += pieces[random.IntN(len(pieces))]
			}
			values = append(values, quote+value+quote)
		}
		list := fmt.Sprintf("[%s, &x %s,\n %s]", values[0], values[1], values[2])
		var want, got []string
		if err := yaml.Unmarshal([]byte(list), &want); err != nil {
			t.Fatalf("%q: %v", list, err)
		}
		docs, invalid := Documents([]byte("# it's\u200b \u00a0\n\u200e\"k\u00adey\":\u200b " + list))
		if invalid != nil {
			t.Fatalf("%q: %+v", list, invalid)
		}
		err := docs[0].Content[1].Decode(&got)
		if err != nil || docs[0].Content[0].Value != "key" || !slices.Equal(got, want) {
			t.Fatalf("%q: got %q, want %q (%v)", list, got, want, err)
		}
	}
}
