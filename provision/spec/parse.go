package spec

import (
	"fmt"
	"reflect"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// maxSize is the maximum size of a cluster file in bytes.
const maxSize = textfile.MaxCluster

// Parse reads a cluster file, adds the default values and validates it. name is used in error messages. The error is of
// type Errors and contains the first 100 mistakes.
func Parse(name string, data []byte) (*Cluster, error) {
	c, errs := parse(name, data)
	if len(errs) > 0 {
		return nil, errs.sorted().limited()
	}
	return c, nil
}

func parse(name string, data []byte) (*Cluster, Errors) {
	body, err := parseDocument(name, data)
	if err != nil {
		return nil, Errors{*err}
	}
	d := decoder{file: name, positions: map[string]Position{}}
	c := &Cluster{file: name, positions: d.positions, defaults: map[string]string{}}
	d.value("", body, reflect.ValueOf(c).Elem(), rules{need: true})
	if len(d.errs) > 0 {
		// Do not validate: Validate would report each value that could not be decoded once more, as missing.
		return nil, d.errs
	}
	c.invisible = d.invisible
	c.addDerivedDefaults()
	c.addDefaults()
	return c, c.Validate()
}

// parseDocument returns the YAML document of a file.
func parseDocument(name string, data []byte) (*yaml.Node, *Error) {
	fail := func(line, column int, message, fix string) (*yaml.Node, *Error) {
		return nil, &Error{File: name, Line: line, Column: column, Message: message, Fix: fix}
	}
	if len(data) > maxSize {
		return fail(1, 1, fmt.Sprintf("the file is too large: it has %d bytes, the maximum is %d", len(data), maxSize), "")
	}

	docs, err := yamlfile.Documents(data)
	switch {
	case err != nil && err.Anchor != "":
		return fail(err.Line, 1, "the anchor *"+err.Anchor+" does not exist", "define the anchor with & above")
	case err != nil && err.Vague:
		return fail(err.Line, 1, "the file is not valid YAML: "+err.Text, "check the indentation and the quotes")
	case err != nil && err.Syntax:
		return fail(err.Line, 1, "the file is not valid YAML: "+err.Text, "")
	case err != nil:
		return fail(err.Line, 1, err.Text, "")
	case len(docs) == 0:
		return fail(1, 1, "the file is empty", "`quorate provision init -f FILE` writes a new file")
	case len(docs) > 1:
		return fail(docs[1].Line, docs[1].Column, "a second YAML document begins here", "use one file for each cluster")
	}

	body, err := yamlfile.Flatten(docs[0])
	if err != nil {
		return fail(err.Line, 1, err.Text, "use fewer aliases and <<")
	}
	return body, nil
}
