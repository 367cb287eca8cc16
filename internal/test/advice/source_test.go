package advice

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../../.."

// A source has what the Go files of the project say about refusals.
type source struct {
	files   *token.FileSet
	reasons []sourceReason
	cases   []string          // the argument "says" of each call of Follow
	accepts map[string]string // the value of each constant whose name begins with Accept

	refusing []*ast.FuncDecl
	texts    map[textName]ast.Node // the constants, and the functions that return a string
}

// path returns the file of a node, relative to the root of the project.
func (s *source) path(n ast.Node) string {
	return strings.TrimPrefix(filepath.ToSlash(s.files.Position(n.Pos()).Filename), root+"/")
}

// A textName is a name in a package.
type textName struct{ dir, name string }

func (s *source) textName(id *ast.Ident) textName {
	return textName{filepath.Dir(s.files.Position(id.Pos()).Filename), id.Name}
}

// A sourceReason is a reason to refuse that names a flag or a command.
type sourceReason struct {
	at     token.Position
	text   string // with the verbs of its format; "" if it comes from elsewhere
	accept string // the name of the constant for its --accept, if it has one
}

func readSource(t *testing.T) *source {
	t.Helper()
	s := &source{files: token.NewFileSet(), accepts: map[string]string{}, texts: map[textName]ast.Node{}}
	for _, dir := range []string{"cmd", "internal", "provision"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" || strings.Contains(path, "/testdata/") {
				return err
			}
			file, err := parser.ParseFile(s.files, path, nil, parser.SkipObjectResolution)
			switch {
			case err != nil:
			case strings.HasSuffix(path, "_test.go"):
				s.addCases(file)
			case !strings.Contains(path, "/internal/test/"):
				s.addProduct(file)
				s.addPlainErrors(file)
				s.addChecks(file)
				s.addConnect(file)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	for _, f := range s.refusing {
		s.addTexts(f)
	}
	s.reasons = slices.DeleteFunc(s.reasons, func(r sourceReason) bool { return r.text == "" && s.accepts[r.accept] == "" }) // a variable
	return s
}

func (s *source) addCases(file *ast.File) {
	for node := range ast.Preorder(file) {
		if call, ok := node.(*ast.CallExpr); ok && packageOf(call.Fun) == "advice" && nameOf(call.Fun) == "Follow" {
			s.cases = append(s.cases, textOf(call.Args[1]))
		}
	}
}

func (s *source) addProduct(file *ast.File) {
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.ValueSpec:
			switch {
			case len(n.Values) != 1:
			case isAcceptConstant(n.Names[0]):
				s.accepts[n.Names[0].Name] = textOf(n.Values[0])
			case advises(textOf(n.Values[0])):
				s.texts[s.textName(n.Names[0])] = n.Values[0]
			}
		case *ast.KeyValueExpr: // a problem that an operation turns into a reason
			if nameOf(n.Key) == "Accept" && isAcceptConstant(n.Value) {
				s.reasons = append(s.reasons, sourceReason{at: s.files.Position(n.Pos()), accept: nameOf(n.Value)})
			}
		case *ast.AssignStmt:
			if nameOf(n.Lhs[0]) == "Accept" && isAcceptConstant(n.Rhs[0]) {
				s.reasons = append(s.reasons, sourceReason{at: s.files.Position(n.Pos()), accept: nameOf(n.Rhs[0])})
			}
		case *ast.FuncDecl:
			switch {
			case refuses(n), n.Name.Name == "Error" && n.Recv != nil && isPointerTo(n.Recv.List[0].Type, "PreflightError"):
				s.refusing = append(s.refusing, n)
			case n.Name.Name == "Text" || n.Name.Name == "String": // many types have these
			case returnsText(n):
				s.texts[s.textName(n.Name)] = n
			}
		}
	}
}

func returnsText(f *ast.FuncDecl) bool {
	results := f.Type.Results
	return results.NumFields() == 1 && nameOf(results.List[0].Type) == "string"
}

// refuses reports whether a function makes reasons, or forbids a change of a plan.
func refuses(f *ast.FuncDecl) bool {
	for node := range ast.Preorder(f) {
		switch n := node.(type) {
		case *ast.CallExpr:
			if slices.Contains([]string{"Because", "UnlessAccepted", "Forbidden"}, nameOf(n.Fun)) {
				return true
			}
		case *ast.Field:
			if nameOf(n.Type) == "Reasons" || packageOf(n.Type) == "operation" && nameOf(n.Type) == "Reason" {
				return true
			}
		case *ast.ValueSpec:
			if nameOf(n.Type) == "Reasons" {
				return true
			}
		}
	}
	return false
}

// addTexts adds each text of a function that advises something. That includes the texts that it gets from the constants and functions of
// its package.
func (s *source) addTexts(f ast.Node) {
	ast.Inspect(f, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.Ident:
			if text, ok := s.texts[s.textName(n)]; ok {
				delete(s.texts, s.textName(n))
				s.addTexts(text)
			}
		case *ast.CallExpr:
			if nameOf(n.Fun) == "UnlessAccepted" {
				s.addAcceptable(n)
				return false
			}
			isNoRefusal := slices.Contains([]string{"Errorf", "Unfinished", "Warning", "Warn", "Progress", "Advise", "addAdvice"}, nameOf(n.Fun))
			return !isNoRefusal && packageOf(n.Fun) != "nodes" && !slices.ContainsFunc(n.Args, isLevelOfAHint)
		case *ast.SelectorExpr:
			if s.isInChecks(n) {
				s.addImportedText(n)
			}
		case *ast.KeyValueExpr:
			return nameOf(n.Key) != "Note" && nameOf(n.Key) != "Help" // of a change that is made, and of a check
		case *ast.AssignStmt:
			return nameOf(n.Lhs[0]) != "Note"
		case *ast.CompositeLit:
			return nameOf(n.Type) != "Advice" // an error after the start
		case *ast.BinaryExpr, *ast.BasicLit:
			if text := textOf(n); advises(text) {
				s.reasons = append(s.reasons, sourceReason{at: s.files.Position(n.Pos()), text: text})
				return false
			}
		}
		return true
	})
}

// addAcceptable adds a call of UnlessAccepted, unless that only passes the name and the text of its caller on.
func (s *source) addAcceptable(call *ast.CallExpr) {
	r := sourceReason{at: s.files.Position(call.Pos())}
	if isAcceptConstant(call.Args[1]) {
		r.accept = nameOf(call.Args[1])
	}
	for _, arg := range call.Args[2:] {
		if text := textOf(arg); r.text == "" && len(strings.Fields(text)) > 3 {
			r.text = text
		}
	}
	if r.text != "" || r.accept != "" {
		s.reasons = append(s.reasons, r)
	}
}

var (
	// onlyLooks matches commands that show something, and change nothing.
	onlyLooks = regexp.MustCompile("(see|compare|check|check it with) `[^`]+`((,| and) `[^`]+`)*|`[^`]+`[^;,`]* (shows|lists)|\\(`[^`]+`\\)")
	// flagOrCommand matches in a sentence, and not in a command line that the program puts together.
	flagOrCommand = regexp.MustCompile("`[^`]+`|[;,:(].* --[a-z]|[a-z] --[a-z].*[;,:)]")

	acceptConstant = regexp.MustCompile(`^[Aa]ccept[A-Z]`)
)

func advises(text string) bool {
	return flagOrCommand.MatchString(onlyLooks.ReplaceAllString(text, ""))
}

func isAcceptConstant(e ast.Expr) bool {
	return acceptConstant.MatchString(nameOf(e))
}

// textOf returns the value of a string literal, or of a sum of strings with "%s" for each part that is no literal.
func textOf(node ast.Node) string {
	switch n := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value) // "" for a number
		return text
	case *ast.BinaryExpr:
		return textOf(n.X) + textOf(n.Y)
	}
	return "%s"
}

// nameOf returns the last name in x or in p.x.
func nameOf(e ast.Expr) string {
	switch n := e.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.SelectorExpr:
		return n.Sel.Name
	}
	return ""
}

// packageOf returns the p in p.x.
func packageOf(e ast.Expr) string {
	if n, ok := e.(*ast.SelectorExpr); ok {
		return nameOf(n.X)
	}
	return ""
}

func isPointerTo(e ast.Expr, name string) bool {
	star, ok := e.(*ast.StarExpr)
	return ok && nameOf(star.X) == name
}
