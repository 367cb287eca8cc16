package yamlfile

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	noSpaceAfterColon = "the line has no space after the colon: write KEY: VALUE"
	bareTemplate      = "the value begins with {{: put it in single quotes"
	textAfterBracket  = "the line has text after the closing bracket, such as a comma: remove it"
)

var (
	keyWithoutSpace = regexp.MustCompile(`^([ -]*[A-Za-z_]\w*):[^\s$/:]`)
	keyWithTemplate = regexp.MustCompile(`^([ -]*[A-Za-z_]\w*): +\{\{`)
	bracketWithText = regexp.MustCompile(`^([^#]*(?::|-) +[\[{][^#]*[\]}]) *[^\s#\]}][^#\]}]*(?:#.*)?$`)
)

// repairTypo returns a line without its typing error, and the cause. It knows KEY:VALUE without a space, a value that begins with {{, and
// text after [...] or {...}. For other lines, the cause is "".
func repairTypo(line string) (repaired, cause string) {
	if found := keyWithoutSpace.FindStringSubmatch(line); found != nil {
		return found[1] + ": x", noSpaceAfterColon
	}
	if found := keyWithTemplate.FindStringSubmatch(line); found != nil {
		return found[1] + ": x", bareTemplate
	}
	if found := bracketWithText.FindStringSubmatch(line); found != nil {
		return found[1], textAfterBracket
	}
	return line, ""
}

// findTypo looks for the typing errors of repairTypo. The YAML library often reports them in another line.
//
// A line that looks like this can also be a valid part of a multi-line text. So findTypo repairs the line as a test, and reports it only if
// the repair has an effect: the parser's error changes, or the file becomes valid up to that line.
func findTypo(text string, reportedLine int, reported error) *Error {
	const parseBudget = 1 << 20 // bytes; each try parses the whole file
	tries := max(1, parseBudget/len(text))
	lines := strings.Split(text, "\n")
	const above = 10 // comments and empty lines can be between the mistake and the named line

	for i := max(reportedLine-above, 0); i < len(lines) && tries > 0; i++ {
		line, cause := repairTypo(lines[i])
		if cause == "" {
			continue
		}

		tries--
		repaired := slices.Clone(lines)
		repaired[i] = line
		if !parses(repaired[:i+1]) {
			continue
		}
		err := parseError(repaired)
		repairChangesError := err == nil || err.Error() != reported.Error()
		if repairChangesError || !parses(lines[:i+1]) {
			return &Error{Line: i + 1, Text: cause, Syntax: true}
		}
	}
	return nil
}

// isBareTemplate reports whether a node is {{ TEXT }}, which YAML reads as a mapping whose key is a mapping.
func isBareTemplate(n *yaml.Node) bool {
	return n.Kind == yaml.MappingNode && n.Style&yaml.FlowStyle != 0 && len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode
}

// MissingSpace returns an error if n is a text of the form KEY:VALUE, without a space after the colon. Call it where a mapping or a key is
// expected.
func MissingSpace(n *yaml.Node) *Error {
	if n.Kind == yaml.ScalarNode && n.Style == 0 && keyWithoutSpace.MatchString(n.Value) {
		return &Error{Line: n.Line, Text: noSpaceAfterColon}
	}
	return nil
}

func parses(lines []string) bool { return parseError(lines) == nil }

// parseError returns the first error of the YAML library in any document of the lines.
func parseError(lines []string) error {
	for documents := yaml.NewDecoder(strings.NewReader(strings.Join(lines, "\n"))); ; {
		err := documents.Decode(&yaml.Node{})
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}
