package pvesim

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write schema.txt instead of comparing it")

// schema.txt has facts of the published API schemas, whose licence does not allow copies. QUORATE_SCHEMAS is a folder with
// pve-api-schema-RELEASE.json.gz for each release. The calls are those that the file has already: to play another one, add
// a line such as "* GET /version {}", and run the test with -update.
func TestSchemaIsThatOfThePublishedOnes(t *testing.T) {
	dir := os.Getenv("QUORATE_SCHEMAS")
	if dir == "" {
		t.Skip("QUORATE_SCHEMAS is not set")
	}
	played := map[string]bool{}
	for line := range strings.Lines(schemaFacts) {
		f := strings.Fields(line)
		played[f[1]+" "+f[2]] = true
	}
	f := &facts{lines: map[string][]string{}, names: map[string]string{}, taken: map[string]int{}}
	for _, v := range Versions() {
		paths := readPublished(t, filepath.Join(dir, "pve-api-schema-"+string(v)+".json.gz"))
		for _, path := range sortedKeys(paths) {
			for _, verb := range sortedKeys(paths[path]) {
				if played[verb+" "+path] {
					f.method(verb, path, paths[path][verb], string(v))
				}
			}
		}
	}
	if *update {
		if err := os.WriteFile("schema.txt", []byte(f.text()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if f.text() != schemaFacts {
		t.Error("schema.txt is not that of the published schemas: run this test with -update")
	}
}

func readPublished(t *testing.T, path string) map[string]map[string]*schemaMethod {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	var all struct {
		Paths map[string]map[string]*schemaMethod `json:"paths"`
	}
	if err := json.NewDecoder(text).Decode(&all); err != nil {
		t.Fatal(err)
	}
	return all.Paths
}

// schemaNode is the part of the published API schema that the simulator follows.
type schemaNode struct {
	Type       any                    `json:"type"`
	Optional   any                    `json:"optional"`
	Format     any                    `json:"format"`
	Enum       []string               `json:"enum"`
	Minimum    any                    `json:"minimum"` // at times as text
	Maximum    any                    `json:"maximum"`
	MinLength  int                    `json:"minLength"`
	MaxLength  int                    `json:"maxLength"`
	Pattern    string                 `json:"pattern"`
	Requires   string                 `json:"requires"`
	DefaultKey any                    `json:"default_key"`
	Alias      string                 `json:"alias"`
	KeyAlias   string                 `json:"keyAlias"`
	AllOf      []*schemaNode          `json:"allOf"`
	OneOf      []*schemaNode          `json:"oneOf"`
	Instance   string                 `json:"instance-type"`
	TypeSchema *schemaNode            `json:"type-property-schema"`
	Properties map[string]*schemaNode `json:"properties"`
	Items      *schemaNode            `json:"items"`
}

type schemaMethod struct {
	AllowToken  *int        `json:"allowtoken"`
	ProxyTo     string      `json:"proxyto"`
	Parameters  *schemaNode `json:"parameters"`
	Returns     *schemaNode `json:"returns"`
	Permissions *struct {
		User  string `json:"user"`
		Check []any  `json:"check"`
	} `json:"permissions"`
}

// result is what the schema says about an answer or a part of it.
type result struct {
	Type       string             `json:"type,omitempty"`
	Optional   bool               `json:"optional,omitempty"`
	Enum       []string           `json:"enum,omitempty"`
	Properties map[string]*result `json:"properties,omitempty"`
	Items      *result            `json:"items,omitempty"`
}

func (n *schemaNode) result() *result {
	if n == nil {
		return nil
	}
	a := &result{Optional: n.Optional != nil, Enum: n.Enum, Items: n.Items.result()}
	a.Type, _ = n.Type.(string)
	for name, p := range n.Properties {
		if a.Properties == nil {
			a.Properties = map[string]*result{}
		}
		a.Properties[name] = p.result()
	}
	return a
}

// facts writes schema.txt: lines by their call, with the releases in which they are true.
type facts struct {
	lines map[string][]string // "POST /storage {…}": releases
	names map[string]string   // of inline formats, by their text
	taken map[string]int
}

func (f *facts) add(head string, v any, release string) {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	line := head + " " + string(b)
	if !slices.Contains(f.lines[line], release) {
		f.lines[line] = append(f.lines[line], release)
	}
}

func (f *facts) text() string {
	var out []string
	for _, line := range sortedKeys(f.lines) {
		releases := strings.Join(f.lines[line], ",")
		if len(f.lines[line]) == len(Versions()) {
			releases = "*"
		}
		out = append(out, releases+" "+line)
	}
	return strings.Join(out, "\n") + "\n"
}

func (f *facts) params(all map[string]*schemaNode, release string) map[string]*Param {
	out := map[string]*Param{}
	for _, name := range sortedKeys(all) {
		out[name] = f.param(name, all[name], release)
	}
	return out
}

func (f *facts) param(name string, n *schemaNode, release string) *Param {
	p := &Param{
		Optional: isOne(n.Optional), Enum: n.Enum, Min: number(n.Minimum), Max: number(n.Maximum), MinLength: n.MinLength, MaxLength: n.MaxLength,
		Pattern: n.Pattern, Requires: n.Requires, DefaultKey: isOne(n.DefaultKey), Alias: n.Alias, KeyAlias: n.KeyAlias,
	}
	if t, _ := n.Type.(string); t != "string" {
		p.Type = t
	}
	switch format := n.Format.(type) {
	case string:
		p.Format = format
	case map[string]any:
		p.Format = f.inline(strings.TrimSuffix(name, "[n]"), format, release)
	}
	return p
}

// inline names a format without a name after its parameter.
func (f *facts) inline(name string, format map[string]any, release string) string {
	b, err := json.Marshal(format)
	if err != nil {
		panic(err)
	}
	var props map[string]*schemaNode
	if err := json.Unmarshal(b, &props); err != nil {
		panic(err)
	}
	all := f.params(props, release)
	text, err := json.Marshal(all)
	if err != nil {
		panic(err)
	}
	if f.names[string(text)] == "" {
		f.taken[name]++
		f.names[string(text)] = "{" + name + "}" + strings.Repeat("'", f.taken[name]-1)
	}
	f.add("FORMAT "+f.names[string(text)], all, release)
	return f.names[string(text)]
}

func (f *facts) method(verb, path string, s *schemaMethod, release string) {
	m := Method{Node: s.ProxyTo == "node", NoToken: s.AllowToken != nil && *s.AllowToken == 0}
	if s.Permissions != nil {
		m.Perm = s.Permissions.Check
		if s.Permissions.User != "" {
			m.Perm = s.Permissions.User
		}
	}
	if p := s.Parameters; p != nil {
		m.Params = f.params(p.Properties, release)
		for _, part := range p.AllOf {
			maps.Copy(m.Params, f.params(part.Properties, release))
			if part.TypeSchema != nil {
				m.Params["type"] = f.param("type", part.TypeSchema, release)
			}
			for _, o := range part.OneOf {
				if m.OneOf == nil {
					m.OneOf = map[string]map[string]*Param{}
				}
				m.OneOf[o.Instance] = f.params(o.Properties, release)
			}
		}
	}
	f.add(verb+" "+path, m, release)
	if verb == "GET" {
		f.add("RETURNS "+path, s.Returns.result(), release)
	}
}

func isOne(v any) bool { return v != nil && fmt.Sprint(v) == "1" }

func number(v any) *float64 {
	f, err := strconv.ParseFloat(fmt.Sprint(v), 64)
	if err != nil {
		return nil
	}
	return &f
}
