package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// pvesh implements the API of a node by running the tool pvesh there. That runs as root, and needs no login to the API.
type pvesh struct{ shell Shell }

// secretParams are the API parameters with secrets. They are sent on stdin, because all users of the node can read a command line.
var secretParams = []string{"password", "keyring", "encryption-key"}

var pveshVerbs = map[string]string{http.MethodGet: "get", http.MethodPost: "create", http.MethodPut: "set", http.MethodDelete: "delete"}

func (p pvesh) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	c, err := pveshCommand(pveshVerbs[method], path, params)
	if err != nil {
		return err
	}
	o, err := p.shell.Run(ctx, c)
	if err != nil {
		return asAPIError(method, path, err)
	}
	if out == nil {
		return nil
	}

	// For a task, pvesh prints the log of the task first. The JSON result, which is the UPID, is the last line.
	text := strings.TrimSpace(o.Stdout)
	if i := strings.LastIndexByte(text, '\n'); i >= 0 && !json.Valid([]byte(text)) {
		text = text[i+1:]
	}

	if raw, ok := out.(*json.RawMessage); ok && text == "" {
		*raw = json.RawMessage("null")
		return nil
	}
	if err := json.Unmarshal([]byte(text), out); err != nil {
		return &pve.Error{Kind: pve.Type, Method: method, Path: path, Text: "the output of pvesh is not JSON: " + err.Error()}
	}
	return nil
}

// pveshCommand returns the pvesh command for an API request. The query of path and the params become its options.
func pveshCommand(verb, path string, params pve.Params) (Command, error) {
	path, query, _ := strings.Cut(path, "?")
	values, err := url.ParseQuery(query)
	if err != nil {
		return Command{}, fmt.Errorf("path %s: %w", path, err)
	}

	argv := []string{"pvesh", verb, path}
	for _, k := range slices.Sorted(maps.Keys(values)) {
		argv = append(argv, "--"+k, values.Get(k))
	}

	var secrets []string
	wire := params.Wire()
	for _, k := range slices.Sorted(maps.Keys(wire)) {
		if slices.Contains(secretParams, k) {
			secrets = append(secrets, "--"+k, fmt.Sprint(wire[k]))
			continue
		}
		argv = append(argv, "--"+k, fmt.Sprint(wire[k]))
	}

	c := Command{Argv: append(argv, "--output-format", "json"), reads: verb == pveshVerbs[http.MethodGet]}
	if len(secrets) > 0 {
		c.Argv = slices.Concat(pveshWithStdin, c.Argv[1:])
		c.Stdin = []byte(strings.Join(secrets, "\x00"))
	}
	return c, nil
}

// pveshWithStdin replaces the word "pvesh" in a command. It calls the same Perl module as /usr/bin/pvesh, but first reads further arguments
// from stdin. These are separated by NUL bytes.
var pveshWithStdin = []string{"perl", "-MPVE::CLI::pvesh", "-e", `push @ARGV, split /\0/, join "", <STDIN>; PVE::CLI::pvesh->run_cli_handler`}

var (
	missingProperty = regexp.MustCompile(`(?m)^(400 )?(Parameter verification failed|not enough arguments)`)
	noSuchMethod    = regexp.MustCompile(`(?m)^No '\w+' handler defined for`)
)

// asAPIError converts a failed pvesh command to the *pve.Error that the same request would give over HTTPS. Other errors stay unchanged.
func asAPIError(method, path string, err error) error {
	ce, ok := errors.AsType[*CommandError](err)
	if !ok {
		return err
	}

	text := strings.TrimSpace(ce.Stderr)
	e := &pve.Error{Kind: pve.Server, Status: http.StatusInternalServerError, Method: method, Path: path, Text: text}
	switch {
	case missingProperty.MatchString(e.Text):
		e.Kind = pve.Client4xx
		e.Status = http.StatusBadRequest
	case noSuchMethod.MatchString(e.Text):
		e.Kind = pve.NotImplemented
		e.Status = http.StatusNotImplemented
	case strings.Contains(e.Text, "no quorum"):
		e.Kind = pve.NoQuorum
	}
	return fmt.Errorf("%s: %w", ce.Node, e)
}
