package advice

import (
	"go/ast"
	"regexp"
)

var (
	// ofOperations matches the files of apply and of the operations. Each plain error in them can be a refusal.
	ofOperations = regexp.MustCompile(`^(provision/|internal/operation/|internal/command/(drill|maintenance|migrate|rolling|shutdown)/|` +
		`cmd/quorate/(connection|node|operate|osd|provision|replace|setup))`)

	// offersOverride matches an error that is a refusal wherever it is made, because a flag gets past it.
	offersOverride = regexp.MustCompile(`--accept |--i-understand |with --nic`)
	// pointsToSteps matches a command that only shows a text, but one that says what to do.
	pointsToSteps = regexp.MustCompile("`quorate (runbook |[a-z ]+ --help)")
	// isSubject matches a command or a flag about which an error says something, and which it does not advise.
	isSubject = regexp.MustCompile("`[^`]+` (failed|got no answer|to stop|was)|--[a-z-]+ works only")
)

// addPlainErrors adds the calls of fmt.Errorf and errors.New that advise something, except those about a wrong command line.
func (s *source) addPlainErrors(file *ast.File) {
	var otherKind ast.Node // the last statement or call whose errors are no refusals
	for node := range ast.Preorder(file) {
		if isMistakeOrFailure(node) {
			otherKind = node
		}
		call, ok := node.(*ast.CallExpr)
		if !ok || nameOf(call.Fun) != "Errorf" && (packageOf(call.Fun) != "errors" || nameOf(call.Fun) != "New") {
			continue
		}

		text := textOf(call.Args[0])
		canRefuse := ofOperations.MatchString(s.path(file)) && (otherKind == nil || call.Pos() > otherKind.End())
		hasAdvice := advises(isSubject.ReplaceAllString(text, "")) || pointsToSteps.MatchString(text)
		if canRefuse && hasAdvice || offersOverride.MatchString(text) {
			s.reasons = append(s.reasons, sourceReason{at: s.files.Position(call.Pos()), text: text})
		}
	}
}

// isMistakeOrFailure reports whether a node rejects a command line, or makes the error of an operation that has begun.
func isMistakeOrFailure(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.ReturnStmt:
		return len(n.Results) > 0 && nameOf(n.Results[0]) == "exitSyntax"
	case *ast.CallExpr:
		return nameOf(n.Fun) == "Unfinished"
	}
	return false
}
